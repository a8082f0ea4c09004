/**
 * Records the mounts whose calls to external systems were interrupted: when this node stops being active, and for a previous
 * active node that crashed. A stored marker says whether plugins are running, so that a crash can be detected.
 */

import type { Env } from '../../../base/env.ts';
import { paceOf } from '../../../base/pace.ts';
import { INTERRUPTION_MS, recordInterruptions } from '../../../model/mounts/interruptions.ts';
import { mountRequestPath, parseMountPrefix } from '../../../model/mounts/mount.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import { eachPluginMount } from '../../../model/mounts/walk.ts';
import { lastPromotion } from '../../../replication/operations/facts/former-primary.ts';
import { loadPromotion } from '../../../replication/performance/fencing/promotion.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';

const MARKER_KEY = 'own/core/plugins-running';

/** `promoted` is the time of the last promotion that was accounted for. */
type Marker = { readonly isRunning: boolean; readonly promoted?: number | undefined };

/** What the active role must record for a predecessor that stopped uncleanly. */
export type UncleanStop = {
  readonly paths: readonly string[];
  readonly cause: string;
  readonly promoted: Marker['promoted'];
};

export type CallsState = {
  /** Storage prefixes of the mounts whose calls were interrupted. */
  readonly prefixes: readonly string[];
  /** A plugin of this role has a mount's storage. */
  readonly isRunning: boolean;
  readonly uncleanStop: UncleanStop | undefined;
};

/**
 * Stores the interrupted mounts and the running marker. It uses one transaction, because the marker is the only trace of an
 * unclean stop until its mounts are recorded.
 */
export async function recordCalls(env: Env, store: Store, state: CallsState): Promise<void> {
  const { prefixes, isRunning, uncleanStop } = state;
  await store.transact(async (tx) => {
    if (uncleanStop) await record(env, tx, uncleanStop.paths, uncleanStop.cause);
    const paths: string[] = [];
    for (const id of prefixes.map(parseMountPrefix)) {
      const mount = await mountByUuid(tx, id, id.uuid);
      if (mount !== undefined) paths.push(mountRequestPath(mount));
    }
    await record(env, tx, paths, 'a call did not finish');
    const marker = await markerIn(tx);
    if (uncleanStop || marker.isRunning !== isRunning)
      putJson(tx, MARKER_KEY, { isRunning, promoted: (uncleanStop ?? marker).promoted });
  });
}

/**
 * Detects an unclean stop at the start of a role. It is unknown which plugins were in a call at a crash or a failover, so all
 * plugin mounts count as interrupted.
 */
export async function findUncleanStop(env: Env, store: Store): Promise<UncleanStop | undefined> {
  const [marker, promotion] = await store.read((tx) => Promise.all([markerIn(tx), latestPromotion(tx)]));
  const isPromoted = promotion !== undefined && promotion.time !== marker.promoted;
  if (!isPromoted && !marker.isRunning) return undefined;
  const hasFailedOver =
    isPromoted && promotion.mayHaveLost && env.clock.now() - promotion.time < INTERRUPTION_MS;
  // A marker from before this cluster was a DR secondary is about data that has been replaced.
  const hasCrashed = marker.isRunning && !(isPromoted && promotion.wasPassive);
  const paths: string[] = [];
  for (const table of hasFailedOver || hasCrashed ? (['mounts', 'auth'] as const) : [])
    for await (const mount of eachPluginMount(store, paceOf(env), table)) paths.push(mountRequestPath(mount));
  const cause = hasFailedOver ? 'failover' : 'the active node did not stop cleanly';
  return { paths, cause, promoted: promotion?.time };
}

/** Returns the latest promotion, in DR or in performance replication. */
async function latestPromotion(tx: ReadTx) {
  const [dr, performance] = [await lastPromotion(tx), await loadPromotion(tx)];
  if (performance !== undefined && performance.time > (dr?.time ?? 0)) {
    const mayHaveLost = performance.isForced || performance.loss.kind !== 'nothing';
    return { time: performance.time, mayHaveLost, wasPassive: false };
  }
  return dr && { time: dr.time, mayHaveLost: !dr.planned, wasPassive: true };
}

async function record({ clock, log }: Env, tx: Tx, paths: readonly string[], cause: string): Promise<void> {
  await recordInterruptions(tx, clock.now(), paths);
  tx.afterCommit(() => {
    for (const mount of paths)
      log.named('core').write('warn', 'a change in an external system may not be stored', { mount, cause });
  });
}

async function markerIn(tx: ReadTx): Promise<Marker> {
  return (await getJson<Marker>(tx, MARKER_KEY)) ?? { isRunning: false };
}
