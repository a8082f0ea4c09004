/** The health of a Raft cluster as metrics, log lines and a readiness check. */
import { passed } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { RAFT_PROBLEMS } from '@holdfast/api/raft-state';
import type { Log, Metrics } from '../../base/env.ts';
import { finding } from '../../replication/operations/findings/table.ts';
import { failureTolerance, isHealthy, type ServerHealth } from './health.ts';

/**
 * Reports the metrics under Vault's names. `askedMs` is how long the members took to respond, which bounds the age of the last
 * contact.
 */
export function reportMetrics(metrics: Metrics, servers: readonly ServerHealth[], askedMs: number): void {
  metrics.gauge('vault.autopilot.healthy', Number(servers.every(isHealthy)));
  metrics.gauge('vault.autopilot.failure_tolerance', failureTolerance(servers));
  metrics.gauge('vault.raft.peers', servers.length);
  const own = servers.find(({ leader }) => leader)?.raft;
  for (const server of servers) {
    const { id, leader, voter, lastContactMs, lastRaft } = server;
    const peer = { peer_id: id };
    metrics.gauge('vault.autopilot.node.healthy', Number(isHealthy(server)), { node_id: id });
    reportStore(metrics, server);
    if (leader) continue;
    metrics.gauge('vault.raft_storage.follower.last_heartbeat_ms', lastContactMs, peer);
    if (voter) metrics.sample('vault.raft.leader.lastContact', askedMs + server.raftSilentMs);
    if (own === undefined || lastRaft === undefined) continue;
    const delta = Math.max(0, own.appliedIndex - lastRaft.appliedIndex);
    metrics.gauge('vault.raft_storage.follower.applied_index_delta', delta, peer);
  }
}

/** Reports the metrics of a server's store, which is its copy of the data. -1 means unknown, or that no copy is running. */
function reportStore(metrics: Metrics, { id, store, isLogDamaged }: ServerHealth): void {
  if (store === undefined) return;
  const known = store === 'unknown' ? undefined : store;
  const node = { node_id: id };
  const flag = (holds: boolean) => (known === undefined ? -1 : Number(holds));
  const isComplete = known?.state === 'complete' && known.problem === undefined;
  metrics.gauge('vault.autopilot.node.store_complete', flag(isComplete), node);
  metrics.gauge('vault.autopilot.node.damaged', isLogDamaged ? 1 : flag(known?.state === 'damaged'), node);
  metrics.gauge('vault.autopilot.node.copy_percent', known?.copy?.percent ?? -1, node);
}

/** Withdraws the gauges of removed servers, which would otherwise look unhealthy for as long as the gauges are retained. */
export function withdrawRemoved(
  metrics: Metrics,
  previous: readonly ServerHealth[],
  servers: readonly ServerHealth[],
): void {
  if (previous.length === 0 || previous.some(({ id }) => !servers.some((server) => server.id === id)))
    metrics.withdraw(/^vault\.(autopilot\.node|raft_storage\.follower)\./);
}

/** Logs changes of health. A new server is unhealthy until it has started, which is not logged. */
export function logHealthChanges(
  log: Log,
  previous: readonly ServerHealth[],
  servers: readonly ServerHealth[],
): void {
  for (const { id, problem } of servers) {
    const before = previous.find((server) => server.id === id);
    if (before === undefined || isHealthy(before) === (problem === undefined)) continue;
    if (problem === undefined) log.write('info', 'server is healthy', { id });
    else log.write('warn', 'server is unhealthy', { id, reason: `it ${RAFT_PROBLEMS[problem]}` });
  }
}

/** The readiness check of the Raft cluster. It never fails, because a cluster that has a quorum can serve and take over. */
export function raftCheck(servers: readonly ServerHealth[] | undefined): Check {
  if (servers === undefined) return finding('raft-unknown');
  const tolerance = failureTolerance(servers);
  if (servers.some(({ problem }) => problem)) return finding('raft-nodes-unhealthy', { servers, tolerance });
  const isChanging = servers.some(({ voter, hasOldVoters }) => voter && hasOldVoters);
  const intolerant = finding('raft-intolerant', { tolerance, isChanging });
  return tolerance > 0 || servers.length === 1 ? passed(intolerant) : intolerant;
}
