/**
 * The `Vault` instance of a Raft node that is not serving as a cluster member. It uses the embedded engine, or an empty in-memory
 * one.
 */
import type { Env } from '../../base/env.ts';
import { type HaMode, singleNodeMode } from '../../node/ha-mode.ts';
import { createVault, type NodeVault, type VaultDeps } from '../../node/vault.ts';
import type { FencingToken, StorageEngine } from '../../storage/engine/engine.ts';
import { memoryEngine } from '../../storage/engine/memory.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import { NO_QUORUM } from '../election/database-monitor.ts';

export type LocalVault = { readonly vault: NodeVault; readonly ledger: Ledger };

/** `loading` says what the node does to get the cluster's data; undefined while it has no quorum. */
export type EmptyVault = LocalVault & { loading(progress: string | undefined): void };

export type LocalVaultDeps = Omit<VaultDeps, 'env' | 'ledger' | 'ha'>;

/** How long a member that has just started may take to respond, ms. Until then its silence is not reported. */
export const CONNECTING_MS = 5000;

export async function openLocalVault(
  env: Env,
  deps: LocalVaultDeps,
  { engine, fence }: { readonly engine: StorageEngine; readonly fence: FencingToken },
): Promise<LocalVault> {
  const ledger = await openLedger(engine, fence, env);
  return { ledger, vault: await createVault({ ...deps, env, ledger }) };
}

/**
 * Opens a vault without data. It serves the status endpoints, and `deps.standIn` acts as its seal. On a connecting node it
 * reports the missing quorum after CONNECTING_MS.
 */
export async function openEmptyVault(
  env: Env,
  deps: LocalVaultDeps,
  state: 'connecting' | 'removed',
): Promise<EmptyVault> {
  const engine = memoryEngine();
  const ledger = await openLedger(engine, await engine.acquire(), env);
  const since = env.clock.monotonic();
  const isUnreachable = () => state === 'connecting' && env.clock.monotonic() - since >= CONNECTING_MS;
  const database = { isUnreachable, problem: NO_QUORUM, orUnreachable: <T>(work: Promise<T>) => work };
  const ha: HaMode = Object.assign(singleNodeMode(deps), { leader: () => undefined, database });
  const loading = (progress: string | undefined) => {
    database.problem = progress === undefined ? NO_QUORUM : `local node not active: ${progress}`;
  };
  return { ledger, loading, vault: await createVault({ ...deps, env, ledger, ha, seals: undefined }) };
}

export async function closeLocalVault({ vault, ledger }: LocalVault): Promise<void> {
  try {
    await vault.close();
  } finally {
    await ledger.close();
  }
}
