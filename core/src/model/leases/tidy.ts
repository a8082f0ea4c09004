/**
 * Tidy removes index rows that point to nothing. Rows are written and removed together, so there should never be any. An operator
 * may still request it, and the expiry job then scans in bounded steps.
 */

import { badRequest } from '../../base/refusal.ts';
import { readUnvalidated } from '../../storage/barrier/bulk.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import {
  ACCESSOR_PREFIX,
  LEASE_EXPIRES_PREFIX,
  LEASE_LEFT_PREFIX,
  LEASE_PREFIX,
  LEASE_TOKEN_PREFIX,
  leaseKey,
  NAMESPACE_ACCESSOR_PREFIX,
  PARENT_PREFIX,
  tokenKey,
} from '../tokens/keys.ts';

/** The warning of every tidy endpoint that has started its work. */
export const TIDY_STARTED =
  "Tidy operation successfully started. Any information from the operation will be printed to Vault's server logs.";
const RUNNING = 'Tidy operation already in progress.';
const ROOT_ONLY = 'this tidy operation covers the whole cluster, so it is only available in root namespace';

const TIDY_KEY = 'local/lease/tidy';
const ROWS_PER_STEP_MAX = 250;

type Tidy = { readonly phase: number; readonly after: string | undefined; readonly removed: number };

/** An index, and the key that each of its rows points to. If that key is absent, the row is dangling. */
type Phase = {
  readonly prefix: string;
  readonly target: (tx: ReadTx, rest: string, key: string) => Promise<string | undefined>;
};

const tokenRow = async (tx: ReadTx, key: string): Promise<string | undefined> => {
  const row = await getJson<{ readonly id?: string; readonly kind?: string; readonly tokenId?: string }>(
    tx,
    key,
  );
  if (row?.kind === 'secret') return key;
  const id = row?.id ?? row?.tokenId;
  return id === undefined ? undefined : tokenKey(id);
};

const afterSlash = (rest: string) => rest.slice(rest.indexOf('/') + 1);

const PHASES: readonly Phase[] = [
  { prefix: ACCESSOR_PREFIX, target: (tx, _rest, key) => tokenRow(tx, key) },
  { prefix: PARENT_PREFIX, target: async (_tx, rest) => tokenKey(afterSlash(rest)) },
  { prefix: LEASE_PREFIX, target: (tx, _rest, key) => tokenRow(tx, key) },
  { prefix: LEASE_TOKEN_PREFIX, target: async (_tx, rest) => leaseKey(afterSlash(rest)) },
  { prefix: LEASE_EXPIRES_PREFIX, target: async (_tx, rest) => leaseKey(afterSlash(rest)) },
  { prefix: NAMESPACE_ACCESSOR_PREFIX, target: (tx, _rest, key) => tokenRow(tx, key) },
  { prefix: LEASE_LEFT_PREFIX, target: async (_tx, rest) => leaseKey(afterSlash(rest)) },
];

/** Requests a scan of all index rows, and returns the response to that request. */
export async function startTidy(
  tx: Tx,
): Promise<{ readonly status: 200 | 202; readonly warnings: readonly string[] }> {
  if (tx.namespace !== undefined) throw badRequest(ROOT_ONLY);
  if (await tidyPending(tx)) return { status: 200, warnings: [RUNNING] };
  putJson(tx, TIDY_KEY, { phase: 0, after: undefined, removed: 0 } satisfies Tidy);
  return { status: 202, warnings: [TIDY_STARTED] };
}

export async function tidyPending(tx: ReadTx): Promise<boolean> {
  return (await tx.get(TIDY_KEY)) !== undefined;
}

/** One bounded step of the scan. Returns the number of rows that it checked, or 0 if no tidy is requested. */
export async function stepTidy(store: Store, deps: TokenDeps): Promise<number> {
  // While this row exists, only this job writes it.
  const tidy = await store.read((tx) => getJson<Tidy>(tx, TIDY_KEY));
  if (tidy === undefined) return 0;
  const phase = PHASES[tidy.phase];
  if (phase === undefined) {
    await store.transact(async (tx) => tx.delete(TIDY_KEY));
    deps.env.log.named('expiration').write('info', 'finished tidy operation', { removed: tidy.removed });
    return 1;
  }
  const keys = await readUnvalidated(store, (tx) => tx.scan(phase.prefix, ROWS_PER_STEP_MAX, tidy.after));
  const suspects = await readUnvalidated(store, (tx) => danglingAmong(tx, phase, keys));
  await store.transact(async (tx) => {
    const dangling = await danglingAmong(tx, phase, suspects);
    for (const key of dangling) tx.delete(key);
    const after = keys[ROWS_PER_STEP_MAX - 1];
    const removed = tidy.removed + dangling.length;
    putJson(tx, TIDY_KEY, {
      phase: tidy.phase + (after === undefined ? 1 : 0),
      after,
      removed,
    } satisfies Tidy);
  });
  return Math.max(1, keys.length);
}

async function danglingAmong(tx: ReadTx, phase: Phase, keys: readonly string[]): Promise<readonly string[]> {
  const exists = async (key: string | undefined) => key !== undefined && (await tx.get(key)) !== undefined;
  const dangling = await Promise.all(
    keys.map(
      async (key) =>
        !(await exists(await phase.target(tx, key.slice(phase.prefix.length), key))) && exists(key),
    ),
  );
  return keys.filter((_, at) => dangling[at]);
}
