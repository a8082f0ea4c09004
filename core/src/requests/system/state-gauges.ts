/** The state of this node as gauges, for a scrape or a push. */

import type { Core } from '../kernel/core.ts';
import { gaugeJobs } from './job-status.ts';
import { nodeStatusOf } from './node-status.ts';
import { gaugeRevived } from './replication/stranded/review.ts';
import { copyExtent } from './seal-status.ts';
import { thisNode } from './storage/raft/this-node.ts';

/** Gauges that only an unsealed node knows, and only the active node. */
const UNSEALED_GAUGES = /^vault\.core\.replication\./;
const ACTIVE_GAUGES =
  /^vault\.(autopilot|raft\.peers|raft_storage\.follower|logshipper|wal\.gc|replication\.(wal|merkle|fsm|rpc))(\.|$)/;

/** Sets the gauges at each scrape or push. A gauge that is set only on a state change would be missing before the first change. */
export function gaugeState(core: Core): void {
  const { metrics } = core.env;
  const { state, sealed, standby, performanceStandby } = nodeStatusOf(core);
  const name = core.identity()?.clusterName ?? core.config.clusterName;
  const labels = name === undefined ? {} : { cluster: name };
  metrics.gauge('vault.core.unsealed', sealed ? 0 : 1, labels);
  // A DR secondary is the active node of its own cluster, as in Vault: that must not raise an alert.
  metrics.gauge('vault.core.active', sealed || state === 'fenced' || standby ? 0 : 1, labels);
  metrics.gauge('vault.core.fenced', state === 'fenced' ? 1 : 0, labels);
  metrics.gauge('vault.core.performance_standby', performanceStandby ? 1 : 0, labels);
  metrics.gauge('vault.storage.reachable', Number(!core.ha.database.isUnreachable()));
  metrics.gauge('vault.storage.isolated', Number(core.config.isIsolatedCopy === true));
  metrics.gauge('vault.core.copy', Number(copyExtent(core) !== undefined));
  gaugeJobs(core.env);
  gaugeMembership(core);
  gaugeRevived(core, state === 'active' && !standby && core.replication.drMode() === 'primary');
  if (sealed) metrics.withdraw(UNSEALED_GAUGES);
  else gaugeRoles(core);
  if (sealed || standby) metrics.withdraw(ACTIVE_GAUGES);
  else if (core.config.storageType === 'raft' && core.raft === undefined) gaugeLoneNode(core);
}

/** The alert rules find the nodes of one cluster, and the clusters of one replication set, by these labels. */
function gaugeMembership(core: Core): void {
  const { metrics } = core.env;
  const dr_cluster = core.identity()?.clusterId;
  metrics.withdraw(/^holdfast\.node\.info$/);
  if (dr_cluster)
    metrics.gauge('holdfast.node.info', 1, { dr_cluster, dr_set: core.replication.drSetId() ?? dr_cluster });
}

function gaugeRoles({ env, replication }: Core): void {
  const modes = { dr: replication.drMode(), performance: replication.performance.reportedMode() };
  for (const [kind, mode] of Object.entries(modes)) {
    for (const role of ['primary', 'secondary'])
      env.metrics.gauge(`vault.core.replication.${kind}.${role}`, Number(mode === role));
  }
}

/** A single Raft node runs no autopilot. It is a cluster of one voter, which is healthy while it is active. */
function gaugeLoneNode(core: Core): void {
  const { metrics } = core.env;
  metrics.gauge('vault.autopilot.healthy', 1);
  metrics.gauge('vault.autopilot.node.healthy', 1, { node_id: thisNode(core).id });
  metrics.gauge('vault.autopilot.failure_tolerance', 0);
  metrics.gauge('vault.raft.peers', 1);
}
