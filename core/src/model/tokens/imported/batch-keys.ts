/**
 * The barrier keys of the source (the Vault or OpenBao cluster that the data was migrated from), kept to decrypt its batch
 * tokens.
 *
 * Whoever can open a snapshot of the source has these keys too, and can forge such a token; a rekey or a rotation here does not
 * change that. So they last for one window: from when this cluster first serves, for the longest TTL that a token could have. A
 * warm standby runs no jobs, so its window begins at the promotion. `sys/import/batch-tokens` moves the end or deletes the keys.
 */
import type { Env } from '../../../base/env.ts';
import { nowFor } from '../../../base/steady-clock.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { IMPORTED_BATCH_KEY } from '../keys.ts';

export type BatchKeys = {
  /** Base64, by term. */
  readonly keys: Readonly<Record<number, string>>;
  /** The greatest `max_lease_ttl` that an auth mount of the source was tuned to. */
  readonly mountTtlMsMax: number;
  /** The IDs of the converted namespaces, each with the paths of its auth mounts that were left out. */
  readonly namespaces: Readonly<Record<string, readonly string[]>>;
  /** ms since 1970. */
  readonly window?: { readonly from: number; readonly until: number };
};

export const BATCH_KEYS_CHECK_MS = 600_000;

/** Returns the keys. Undefined once the window has ended, even before the job has deleted them. */
export async function batchKeys(tx: ReadTx, { clock }: Env): Promise<BatchKeys | undefined> {
  const stored = await getFrozenJson<BatchKeys>(tx, IMPORTED_BATCH_KEY);
  return stored?.window && stored.window.until <= nowFor(clock, stored.window.from) ? undefined : stored;
}

/** Sets the window to end `ttlMs` from now, and starts it if necessary. */
export function keepBatchKeys(tx: Tx, { clock }: Env, stored: BatchKeys, ttlMs: number): void {
  const now = clock.now();
  const window = { from: stored.window?.from ?? now, until: now + ttlMs };
  putJson(tx, IMPORTED_BATCH_KEY, { ...stored, window } satisfies BatchKeys);
}

export async function deleteBatchKeys(tx: Tx, { log }: Env): Promise<void> {
  if ((await tx.get(IMPORTED_BATCH_KEY)) === undefined) return;
  tx.delete(IMPORTED_BATCH_KEY);
  tx.afterCommit(() => log.named('token').write('info', 'deleted the keys of imported batch tokens'));
}

/** The job's step: begins the window, or ends it. The source's `max_lease_ttl` is not in its storage, so ours is used instead. */
export async function expireBatchKeys(tx: Tx, env: Env, maxLeaseTtlMs: number): Promise<void> {
  const stored = await batchKeys(tx, env);
  if (stored === undefined) await deleteBatchKeys(tx, env);
  else if (stored.window === undefined)
    keepBatchKeys(tx, env, stored, Math.max(maxLeaseTtlMs, stored.mountTtlMsMax));
}
