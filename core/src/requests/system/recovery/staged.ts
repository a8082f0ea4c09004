/** Fills the storage of mounts that are not in the table yet, in bounded transactions (model/mounts/staging.ts). */

import { Refusal } from '../../../base/refusal.ts';
import { layoutOf } from '../../../model/mounts/layout.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { beginStaging, endStaging, STAGED } from '../../../model/mounts/staging.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { roleLeft } from '../../kernel/bulkheads/reach.ts';
import { demandOfMount } from '../../kernel/durability/mount-demands.ts';
import type { Run } from './task.ts';

/** Runs a transaction, unless the purge may have begun. */
export type StagedWrite = <T>(work: (tx: Tx) => Promise<T>) => Promise<T>;

/** A transaction ends behind the key that reaches one of these. That leaves room for a transit key with all its versions. */
const WRITES_MAX = 64;
const BYTES_MAX = 256 * 1024;
/** Their transactions share a commit. */
const PAGE_KEYS_MAX = 4 * WRITES_MAX;

/** `mount` enters them into the table, in the commit that ends the staging. After a failure they are purged. */
export async function stage(
  run: Run,
  mounts: readonly MountEntry[],
  steps: { readonly fill: (write: StagedWrite) => Promise<void>; readonly mount: (tx: Tx) => Promise<void> },
): Promise<void> {
  const { core } = run;
  const { guard } = core.replication;
  const demands = mounts.map((mount) => demandOfMount(core, mount));
  const staged = core.memory.of(STAGED);
  const layout = await layoutOf(run.live);
  const write: StagedWrite = async (work) => {
    await run.pace();
    await guard.admit(demands);
    return core.store.transact(async (tx) => {
      if ((await layoutOf(tx)) !== layout)
        throw new Refusal(409, 'performance replication was enabled during the recovery; try again');
      const result = await work(tx);
      // A change of role empties the memory.
      if (core.memory.of(STAGED) !== staged) throw roleLeft();
      return result;
    });
  };
  for (const { uuid } of mounts) staged.add(uuid);
  try {
    await write(async (tx) => {
      for (const mount of mounts) await beginStaging(tx, core.env, mount);
    });
    await steps.fill(write);
    // The keys in it are as durable as the mount asks before a client can use them.
    await guard.confirm(demands);
    await write(async (tx) => {
      for (const mount of mounts) await endStaging(tx, mount);
      await steps.mount(tx);
    });
  } finally {
    for (const { uuid } of mounts) staged.delete(uuid);
  }
}

/** The keys below `prefix`, which count as progress once the caller is through with them. */
export async function* pagesOf(run: Run, view: ReadTx, prefix = ''): AsyncGenerator<readonly string[]> {
  for (
    let keys = await view.scan(prefix, PAGE_KEYS_MAX);
    keys.length > 0;
    keys = await view.scan(prefix, PAGE_KEYS_MAX, keys.at(-1))
  ) {
    yield keys;
    run.advance(keys.length);
    await run.pace();
  }
}

/** `begin` gives the function that stores one key in a transaction. */
export async function copyKeys(
  write: StagedWrite,
  keys: readonly string[],
  begin: (tx: Tx) => Promise<(key: string) => Promise<void>>,
): Promise<void> {
  const step = async (tx: Tx, some: readonly string[]) => {
    let [done, writes, bytes] = [0, 0, 0];
    const put: Tx['put'] = (key, value) => {
      writes += 1;
      bytes += value.length;
      tx.put(key, value);
    };
    const copy = await begin({ ...viewOf(tx, ''), put });
    for (const key of some) {
      await copy(key);
      done += 1;
      if (writes >= WRITES_MAX || bytes >= BYTES_MAX) break;
    }
    return some.slice(done);
  };
  const lane = async (some: readonly string[]) => {
    for (let left = some; left.length > 0; ) left = await write((tx) => step(tx, left));
  };
  for (let page = 0; page < keys.length; page += PAGE_KEYS_MAX) {
    const lanes: Promise<void>[] = [];
    for (let at = page; at < page + PAGE_KEYS_MAX; at += WRITES_MAX)
      lanes.push(lane(keys.slice(at, at + WRITES_MAX)));
    // No write may follow the start of the purge.
    await Promise.allSettled(lanes);
    await Promise.all(lanes);
  }
}
