/**
 * The "spent" periods of each key: the time steps whose codes were validated, and must not be accepted again. They are stored, so
 * that a promoted DR secondary refuses those codes too. As in Vault, each cluster of a performance replication set has its own.
 *
 *   spent/<name>      the latest periods
 *   spent-for/<name>  in a set: a hash of the key that they count for, since only the primary sees a key being replaced
 */

import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { Slot } from '../../../base/memory.ts';
import { paceOf } from '../../../base/pace.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import type { Context } from '../../../model/logical/context.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { KEYS, type Key } from './key.ts';

export const SPENT = 'spent/';
export const SPENT_FOR = 'spent-for/';

/**
 * The number of spent periods that are remembered. Only three codes are valid at a time, but older ones must stay spent if the
 * clock goes back, as it may at a promotion.
 */
export const SPENT_MAX = 16;
const NAMES_PER_STEP_MAX = 128;

/** The names whose key was absent in the cleanup's previous pass. */
const MISSED: Slot<{ names: ReadonlySet<string> }> = { create: () => ({ names: new Set() }) };

type MountStorage = Pick<Context, 'view' | 'env'>;

export async function getSpent(
  { view, env }: MountStorage,
  name: string,
  key: Key,
): Promise<readonly number[]> {
  const owner = isSplit(view) ? await getJson<string>(view, SPENT_FOR + name) : undefined;
  if (owner !== undefined && owner !== hashOf(env, key)) return [];
  return (await getJson<readonly number[]>(view, SPENT + name)) ?? [];
}

export function putSpent(
  { view, env }: MountStorage,
  name: string,
  key: Key,
  periods: readonly number[],
): void {
  putJson(view, SPENT + name, periods.slice(-SPENT_MAX));
  if (isSplit(view)) putJson(view, SPENT_FOR + name, hashOf(env, key));
}

export function deleteSpent(view: Tx, name: string): void {
  view.delete(SPENT + name);
  if (isSplit(view)) view.delete(SPENT_FOR + name);
}

/**
 * Removes the entries of absent keys, one pass after first finding them absent: a lost key may be put back while its codes are
 * valid.
 */
export const spentCleanup: BackendJob = {
  name: 'cleanup of used TOTP codes',
  intervalMs: 3_600_000,
  runs: 'in-set',
  async step({ instance, env, signal }) {
    const pace = paceOf(env);
    const missed = instance.memory(MISSED);
    const absent = new Set<string>();
    for (let after: string | undefined = ''; after !== undefined && !signal.aborted; await pace()) {
      const page: { after: string; limit: number } = { after, limit: NAMES_PER_STEP_MAX };
      after = await instance.store.transact(async (tx) => {
        const view = await instance.view(tx);
        const names = await view.list(SPENT, page);
        for (const name of names) {
          if ((await view.get(KEYS + name)) !== undefined) continue;
          if (missed.names.has(name)) deleteSpent(view, name);
          else absent.add(name);
        }
        return names[NAMES_PER_STEP_MAX - 1];
      });
    }
    missed.names = absent;
  },
};

function hashOf({ crypto }: Env, { secret, periodSeconds }: Key): string {
  return toHex(crypto.sha256(utf8(`${secret}/${periodSeconds}`)));
}
