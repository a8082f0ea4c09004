/**
 * Going through many mounts, in the order of their paths. Each batch is read in a transaction of its own, so a change in
 * between makes nothing begin again. A mount that stays at its path throughout comes exactly once.
 */
import type { Store } from '../barrier/store.ts';
import type { Env, Signal } from '../base/env.ts';
import { type Pace, paceOf } from '../base/pace.ts';
import type { MountEntry } from './mount.ts';
import { EVERY_MOUNT, type Selection } from './orders.ts';
import { type MountTable, mountsBehind } from './table.ts';

type Reads = Pick<Store, 'read'>;

/** Mounts that one transaction reads; fewer when they are large. */
const BATCH_MOUNTS_MAX = 20;
/** A job rests so long after that many mounts, ms: at 100 mounts a second every cluster pays the same little for it. */
const JOB_PAUSE_MS = 200;

/** For an answer that a client waits for. */
export async function* eachMount(
  store: Reads,
  pace: Pace,
  table: MountTable,
  selection: Selection = EVERY_MOUNT,
): AsyncGenerator<MountEntry> {
  for (let after: string | undefined = ''; after !== undefined; ) {
    const path: string = after;
    const batch = await store.read((tx) => mountsBehind(tx, table, selection, path, BATCH_MOUNTS_MAX));
    yield* batch;
    await pace();
    after = batch.at(-1)?.path;
  }
}

/** The mounts of one type, for a job. Rejects when the signal is aborted during a rest. */
export async function* mountsForJob(
  store: Reads,
  env: Pick<Env, 'timers' | 'clock'>,
  { table, type }: Pick<MountEntry, 'table' | 'type'>,
  signal?: Signal,
  pauseMs: number = JOB_PAUSE_MS,
): AsyncGenerator<MountEntry> {
  let count = 0;
  for await (const mount of eachMount(store, paceOf(env), table, { order: 'type', value: type })) {
    yield mount;
    if (++count % BATCH_MOUNTS_MAX === 0) await env.timers.sleep(pauseMs, signal);
  }
}
