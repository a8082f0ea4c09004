/**
 * Detects two clusters that were meant to be one. A node with data never joins. If its `retry_join` names a node of another
 * cluster, both were initialized by mistake.
 */

import { backoffMs } from '@holdfast/api/retry';
import type { Env, Signal } from '../../base/env.ts';
import type { JoinTarget } from '../../model/ha/join-target.ts';
import type { LeaderClient } from './join/leader-client.ts';

/** Pause between two rounds, ms. It doubles from the minimum to the maximum. */
const PAUSE_MS_MIN = 2000;
const PAUSE_MS_MAX = 600_000;

const SEPARATE_CLUSTERS =
  'a retry_join target belongs to a different cluster: the two were initialized separately and share no data. To form one cluster, stop the nodes of one, delete their storage directories and start them again';

/** Warns once about each such node. Ends when every target has said which cluster it belongs to. */
export async function watchOtherClusters(
  deps: { readonly env: Env; readonly client: LeaderClient; readonly targets: readonly JoinTarget[] },
  ownClusterId: () => string | undefined,
  signal: Signal,
): Promise<void> {
  const { env, client, targets } = deps;
  const known = new Set<string>();
  for (let round = 0; ;) {
    await env.timers.sleep(backoffMs(round, PAUSE_MS_MIN, PAUSE_MS_MAX), signal);
    const ours = ownClusterId();
    if (ours === undefined) continue;
    const ids = await clusterIdsOf(client, targets, signal);
    for (const [address, id] of ids) {
      if (id === undefined || known.has(address)) continue;
      known.add(address);
      if (id !== ours) env.log.named('raft').write('warn', SEPARATE_CLUSTERS, { address, cluster_id: id });
    }
    if (ids.size > 0 && [...ids.keys()].every((address) => known.has(address))) return;
    round += 1;
  }
}

/** The cluster ID of each node that `targets` name. Undefined for one that is sealed or does not respond. */
async function clusterIdsOf(
  client: LeaderClient,
  targets: readonly JoinTarget[],
  signal: Signal,
): Promise<ReadonlyMap<string, string | undefined>> {
  const found = await Promise.all(targets.map((target) => client.peersOf(target, signal).catch(() => [])));
  const ids = found.flat().map(async (peer) => {
    const id = await client.clusterIdOf(peer, signal).catch(() => undefined);
    return [peer.address, id] as const;
  });
  return new Map(await Promise.all(ids));
}
