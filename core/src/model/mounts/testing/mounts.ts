/** Mount tables for tests. */

import { utf8 } from '../../../base/bytes.ts';
import { UNPACED } from '../../../base/pace.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { MountDeps } from '../lifecycle.ts';
import type { MountEntry } from '../mount.ts';
import type { MountSelection } from '../sort-orders.ts';
import { DEFAULT_CONFIG, type MountTable, storeMount } from '../table.ts';
import { type MountTuning, planTune } from '../tune.ts';
import { eachMount } from '../walk.ts';

const LIST = 'shared/core/mounts';

/** The selected mounts of a table as `tx` sees them. */
export async function allMounts(
  tx: ReadTx,
  table: MountTable,
  selection?: MountSelection,
): Promise<readonly MountEntry[]> {
  const mounts: MountEntry[] = [];
  for await (const mount of eachMount({ read: (work) => work(tx) }, UNPACED, table, selection))
    mounts.push(mount);
  return mounts;
}

/** The key-value mount `m<number>/`, as long as a real one. */
export function numberedMount(number: number, more: Partial<MountEntry> = {}): MountEntry {
  const digits = number.toString(16).padStart(8, '0');
  return {
    table: 'mounts',
    path: `m${number}/`,
    type: 'kv',
    description: '',
    uuid: `${digits}-0000-4000-8000-000000000000`,
    accessor: `kv_${digits}`,
    local: false,
    sealWrap: false,
    externalEntropyAccess: false,
    options: null,
    config: DEFAULT_CONFIG,
    runningVersion: 'v0.20.0+builtin',
    ...more,
  };
}

/** Adds the numbered mounts `from` to below `to` to the list in one write, as version 0.1.0 would leave it. */
export async function appendToList(tx: Tx, from: number, to: number): Promise<void> {
  const listed = (await getJson<MountEntry[]>(tx, LIST)) ?? [];
  for (let number = from; number < to; number++) listed.push(numberedMount(number));
  putJson(tx, LIST, listed);
}

/** Stores `count` numbered mounts at once: the last one joins a list of all others, however long, which only `tx` sees. */
export async function storeNumbered(tx: Tx, count: number): Promise<void> {
  const listed = (await getJson<MountEntry[]>(tx, LIST)) ?? [];
  for (let number = 1; number < count; number++) listed.push(numberedMount(number));
  const bytes = utf8(JSON.stringify(listed));
  const parsedBy = new Map<unknown, unknown>();
  const withList: Tx = {
    ...viewOf(tx, ''),
    get: async (key) => (key === LIST ? bytes : tx.get(key)),
    async parsed(key, parse) {
      if (key !== LIST) return tx.parsed(key, parse);
      if (!parsedBy.has(parse)) parsedBy.set(parse, parse(bytes));
      return parsedBy.get(parse) as ReturnType<typeof parse>;
    },
  };
  await storeMount(withList, numberedMount(0));
}

export async function tuneMount(tx: Tx, deps: MountDeps, path: string, tuning: MountTuning) {
  const tuned = await planTune(tx, deps, path, tuning);
  await storeMount(tx, tuned.mount);
  return tuned;
}
