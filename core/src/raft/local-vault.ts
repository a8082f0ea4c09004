/** The vault of a Raft node while it is not a member: over the embedded engine, or over nothing. */
import type { Env } from '../base/env.ts';
import type { FollowingLedger } from '../ledger/ledger.ts';
import { openLedger } from '../ledger/open.ts';
import type { FencingToken, StorageEngine } from '../storage/engine.ts';
import { memoryEngine } from '../storage/memory.ts';
import { createVault, type NodeVault, type VaultDeps } from '../vault.ts';

export type LocalVault = { readonly vault: NodeVault; readonly ledger: FollowingLedger };

export type LocalVaultDeps = Omit<VaultDeps, 'env' | 'ledger' | 'ha'>;

export async function openLocalVault(
  env: Env,
  deps: LocalVaultDeps,
  { engine, fence }: { readonly engine: StorageEngine; readonly fence: FencingToken },
): Promise<LocalVault> {
  const ledger = await openLedger(engine, fence, env);
  return { ledger, vault: await createVault({ ...deps, env, ledger }) };
}

/** A vault without data. It answers the status endpoints, and `deps.standIn` speaks for its seal. */
export async function openEmptyVault(env: Env, deps: LocalVaultDeps): Promise<LocalVault> {
  const engine = memoryEngine();
  return openLocalVault(env, { ...deps, seals: undefined }, { engine, fence: await engine.acquire() });
}

export async function closeLocalVault({ vault, ledger }: LocalVault): Promise<void> {
  try {
    await vault.close();
  } finally {
    await ledger.close();
  }
}
