import { badRequest, sealedRefusal } from '../../../base/refusal.ts';
import type { Reading } from '../../ledger/ledger.ts';
import type { SealControl } from '../control.ts';
import { readSealConfig, type SealConfig } from '../seal-config.ts';

/** Returns the seal configuration of an unsealed node. Throws Refusal 400 before init, and 503 while sealed. */
export async function openConfig(deps: { readonly ledger: Reading; sealed(): boolean }): Promise<SealConfig> {
  const config = await readSealConfig(deps.ledger);
  if (config === undefined) throw badRequest('server is not yet initialized');
  if (deps.sealed()) throw sealedRefusal();
  return config;
}

/** Whether the shares are recovery keys on this cluster. Another cluster of the replication set may unseal with them. */
export async function hasRecoveryKeys({ seal }: { readonly seal: SealControl }): Promise<boolean> {
  return (await seal.status()).auto !== undefined;
}
