/**
 * Staging for the recovery of whole mounts: fills their storage in bounded transactions before they enter the mount table
 * (model/mounts/staging.ts). A background purge deletes the storage of a staging that failed.
 */

import { Refusal } from '../../../base/refusal.ts';
import { allEnded } from '../../../base/scope.ts';
import { layoutOf } from '../../../model/mounts/layout.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { beginStaging, endStaging, STAGED } from '../../../model/mounts/staging.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { roleChangeRefusal } from '../../kernel/bulkheads/external-runner.ts';
import { demandOfMount } from '../../kernel/durability/mount-demands.ts';
import type { RecoveryRun } from './task.ts';

/** Runs one staging transaction. Throws if the node's role has changed, because the purge may then have begun. */
export type StagedWrite = <T>(work: (tx: Tx) => Promise<T>) => Promise<T>;

/**
 * A transaction ends after the key that reaches one of these limits. That leaves enough capacity for a transit key with all its
 * versions.
 */
const WRITES_MAX = 64;
const BYTES_MAX = 256 * 1024;
/** The keys of one page. Their transactions share a commit, unless clients are writing. */
const PAGE_KEYS_MAX = 4 * WRITES_MAX;

/**
 * Fills the storage of `mounts`, then calls `steps.mount` to enter them into the table, in the commit that ends the staging.
 * After a failure they are purged.
 */
export async function stage(
  run: RecoveryRun,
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
    run.writes.countOwn();
    return core.store.transact(async (tx) => {
      if ((await layoutOf(tx)) !== layout)
        throw new Refusal(409, 'performance replication was enabled during the recovery; try again');
      const result = await work(tx);
      // A role change clears `core.memory`, and with it the set of staged mounts that the purge must skip.
      if (core.memory.of(STAGED) !== staged) throw roleChangeRefusal();
      return result;
    });
  };
  for (const { uuid } of mounts) staged.add(uuid);
  try {
    await write(async (tx) => {
      for (const mount of mounts) await beginStaging(tx, core.env, mount);
    });
    await steps.fill(write);
    // The staged keys must be as durable as the mount requires before a client can use them.
    await guard.confirm(demands);
    await write(async (tx) => {
      for (const mount of mounts) await endStaging(tx, mount);
      await steps.mount(tx);
    });
  } finally {
    for (const { uuid } of mounts) staged.delete(uuid);
  }
}

/** Yields the keys below `prefix` in pages. A page counts as progress once the caller has processed it. */
export async function* pagesOf(
  run: RecoveryRun,
  view: ReadTx,
  prefix = '',
): AsyncGenerator<readonly string[]> {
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

/** Copies `keys` in bounded, throttled transactions. `begin` returns the function that stores one key in a transaction. */
export async function copyKeys(
  { core: { env }, throttle, writes }: RecoveryRun,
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
  const pending: (readonly string[])[] = [];
  for (let at = 0; at < keys.length; at += WRITES_MAX) pending.push(keys.slice(at, at + WRITES_MAX));
  while (pending.length > 0) {
    // A client's write waits for the commit before it, so commits are small under load.
    const isBusy = writes.current() > 0;
    const begun = env.clock.monotonic();
    const transactions = pending
      .splice(0, isBusy ? 1 : PAGE_KEYS_MAX / WRITES_MAX)
      .map((some) => write((tx) => step(tx, some)));
    // Wait for all transactions even if one fails, so that none commits after the purge has started.
    pending.unshift(...(await allEnded(transactions)).filter((left) => left.length > 0));
    await throttle.pause(env.clock.monotonic() - begun);
  }
}
