/**
 * Iterates over many mounts, in the order of their paths. Each batch is read in a transaction of its own, so a concurrent change
 * causes no restart. A mount that stays at its path throughout is visited exactly once.
 */

import type { Env, Signal } from '../../base/env.ts';
import { builtinUuidPrefix } from '../../base/namespace.ts';
import { inBatches, type Pace, paceOf } from '../../base/pace.ts';
import type { Store } from '../../storage/barrier/store.ts';
import { EXTERNAL } from './external-plugins.ts';
import { type MountEntry, slotOf } from './mount.ts';
import { EVERY_MOUNT, type MountSelection } from './sort-orders.ts';
import { type MountTable, mountByUuid, mountsAfter, mountsInCluster } from './table.ts';

type Reads = Pick<Store, 'read'>;
/** Without a type, the whole table. */
type MountKind = { readonly table: MountTable; readonly type?: string };

const SHARED_ENGINES = { table: 'mounts', local: false } as const;

/** Mounts that one transaction reads; fewer when they are large. */
const BATCH_MOUNTS_MAX = 20;
/** A job pauses this long after each batch, ms. At 100 mounts a second, the load is equally small for every cluster. */
const JOB_PAUSE_MS = 200;

/** The mounts of the store's namespace, for a response that a client waits for. */
export function eachMount(
  store: Reads,
  pace: Pace,
  table: MountTable,
  selection: MountSelection = EVERY_MOUNT,
): AsyncGenerator<MountEntry> {
  return inBatches(pace, (last) =>
    store.read((tx) => mountsAfter(tx, table, selection, last?.path ?? '', BATCH_MOUNTS_MAX)),
  );
}

/** Like `eachMount`, for all namespaces. */
export function eachMountInCluster(
  store: Reads,
  pace: Pace,
  table: MountTable,
  selection: MountSelection = EVERY_MOUNT,
): AsyncGenerator<MountEntry> {
  return inBatches(pace, (last) =>
    store.read((tx) => mountsInCluster(tx, table, selection, last ? slotOf(last) : '', BATCH_MOUNTS_MAX)),
  );
}

/** The mounts of external plugins in all namespaces. */
export function eachPluginMount(store: Reads, pace: Pace, table: MountTable): AsyncGenerator<MountEntry> {
  return eachMountInCluster(store, pace, table, { order: 'type', value: EXTERNAL });
}

/**
 * Yields the identity mounts of the namespaces that have identity data. Their UUIDs share a prefix, so a listing of the storage
 * finds them.
 */
export async function* identityMountsInUse(store: Reads): AsyncGenerator<MountEntry> {
  const first = builtinUuidPrefix('identity');
  for (let after = first; ;) {
    const page = { after, limit: 1 };
    const [name] = await store.read(async (tx) =>
      [...(await tx.list('shared/logical/', page)), ...(await tx.list('local/logical/', page))].sort(),
    );
    if (!name?.startsWith(first)) return;
    after = name;
    const mount = await store.read((tx) => mountByUuid(tx, SHARED_ENGINES, name.slice(0, -1)));
    if (mount !== undefined) yield mount;
  }
}

async function* mountsOfType(
  store: Reads,
  pace: Pace,
  { table, type }: MountKind,
): AsyncGenerator<MountEntry> {
  yield* eachMountInCluster(
    store,
    pace,
    table,
    type === undefined ? EVERY_MOUNT : { order: 'type', value: type },
  );
  if (type === 'identity') yield* identityMountsInUse(store);
}

/** The mounts of one type in all namespaces, for a job. Rejects when the signal is aborted during a pause. */
export async function* mountsForJob(
  store: Reads,
  env: Pick<Env, 'timers' | 'clock'>,
  kind: MountKind,
  signal?: Signal,
  pauseMs: number = JOB_PAUSE_MS,
): AsyncGenerator<MountEntry> {
  let count = 0;
  for await (const mount of mountsOfType(store, paceOf(env), kind)) {
    yield mount;
    if (++count % BATCH_MOUNTS_MAX === 0) await env.timers.sleep(pauseMs, signal);
  }
}
