/** Builds the `data` of the sys/replication/performance/status response, and the replication fields of sys/health. */

import type { NewerPrimary, PerformancePromotion } from '@holdfast/api/performance-failover';
import type { PerformancePeer, PerformanceStatus } from '@holdfast/api/performance-status';
import { rfc3339 } from '../../base/time.ts';
import type { Json } from '../../model/logical/request.ts';
import { loadMigration } from '../../model/mounts/layout.ts';
import { shownAddress } from '../link/enroll/address.ts';
import { primaryAddresses } from '../link/primary-link.ts';
import { countStranded } from '../skeleton/stranded/set.ts';
import { shownRoot } from '../sync/shown-root.ts';
import type { PerformanceDeps } from './deps.ts';
import { loadPromotion, lossText, type Promotion } from './fencing/promotion.ts';
import { lagMsOf, type SessionView } from './primary/change-sender.ts';
import type { PerformancePrimaryRole } from './primary/primary-role.ts';
import { PROTOCOL_VERSION } from './protocol/frames.ts';
import type { PerformanceRoleMachine } from './role-machine.ts';
import { currentEpoch, SECONDARIES } from './rows.ts';
import type { PerformanceFollower } from './secondary/follower.ts';
import type { PerformanceSecondaryRole } from './secondary/secondary-role.ts';
import { PERFORMANCE_TEXT } from './texts.ts';

export async function performanceStatusOf(roles: PerformanceRoleMachine): Promise<PerformanceStatus> {
  const { deps } = roles;
  const role = roles.latest();
  if (role === undefined) return { mode: 'disabled' };
  if (role.kind === 'primary') return primaryStatus(deps, role, await rootOf(roles, role));
  if (role.kind === 'secondary') return secondaryStatus(deps, role, await rootOf(roles, role));
  return {
    mode: 'bootstrapping',
    cluster_id: role.row.setId,
    secondary_id: role.row.link.secondaryId,
    ...linkStatus(role.follower, undefined),
    problem: role.problem ?? null,
  };
}

export function performanceHealthOf(roles: PerformanceRoleMachine): Json {
  const role = roles.running();
  if (role?.kind !== 'secondary') return {};
  const heartbeat = role.follower?.session?.heartbeat;
  return {
    echo_duration_ms: heartbeat?.roundTripMs ?? 0,
    clock_skew_ms: heartbeat?.clockSkewMs ?? 0,
    replication_primary_canary_age_ms: role.lagMs() ?? 0,
  };
}

/** The Merkle root for the status. Empty once the role has stopped, which closes its Merkle indexes. */
async function rootOf(
  roles: PerformanceRoleMachine,
  role: PerformancePrimaryRole | PerformanceSecondaryRole,
): Promise<string> {
  const runs = () => roles.isStarted() && roles.running() === role;
  try {
    return runs() ? await role.root() : '';
  } catch (error) {
    if (runs()) throw error;
    return '';
  }
}

async function primaryStatus(
  deps: PerformanceDeps,
  role: PerformancePrimaryRole,
  root: string,
): Promise<PerformanceStatus> {
  const { barrier } = deps;
  const ids = (await barrier.read((tx) => SECONDARIES.list(tx))).map(({ id }) => id);
  const now = deps.env.clock.now();
  const migration = await barrier.read(loadMigration);
  return {
    mode: 'primary',
    cluster_id: role.row.setId,
    state: role.server.port.problem === undefined ? 'running' : 'idle',
    ...(await dataStatus(deps, root)),
    primary_cluster_addr: role.row.configured.address,
    known_secondaries: ids,
    secondaries: ids.map((id) => secondaryEntry(id, role.session(id), now)),
    last_wal: barrier.ledger.head().index,
    last_performance_wal: role.lastShared(),
    local_data_migration: migration === undefined ? null : { moved_entries: migration.moved },
    epoch: (await barrier.read(currentEpoch)).counter,
    protocol_version: PROTOCOL_VERSION,
    cluster_address: role.addresses().map(shownAddress)[0] ?? '',
    last_promotion: promotionStatus(await barrier.read(loadPromotion)),
    problem: role.server.port.problem ?? null,
  };
}

async function secondaryStatus(
  deps: PerformanceDeps,
  role: PerformanceSecondaryRole,
  root: string,
): Promise<PerformanceStatus> {
  const { follower, applier } = role;
  const lagMs = role.lagMs();
  const newer = newerPrimaryStatus(role);
  return {
    mode: 'secondary',
    cluster_id: role.row.setId,
    secondary_id: follower?.link.secondaryId ?? '',
    ...(await dataStatus(deps, follower?.session?.unfiltered(root) ?? root)),
    filtered_merkle_root: shownRoot(root),
    ...linkStatus(follower, lagMs),
    last_remote_wal: applier.progress.lastShared,
    last_wal: deps.barrier.ledger.head().index,
    last_start: rfc3339(role.started),
    epoch: (applier.progress.epoch ?? (await deps.barrier.read(currentEpoch))).counter,
    lag_seconds: seconds(lagMs),
    partial: applier.isPartial,
    fenced: role.row.former === undefined ? null : newer,
    newer_primary: newer,
    problem: problemOf(role),
  };
}

function problemOf(role: PerformanceSecondaryRole): string | null {
  if (role.row.isCopy) return PERFORMANCE_TEXT.copy;
  if (role.follower?.session !== undefined) return role.follower.problem ?? null;
  return role.replacedText() ?? role.follower?.problem ?? null;
}

async function dataStatus(deps: PerformanceDeps, root: string) {
  return {
    merkle_root: shownRoot(root),
    ...(await deps.treeStatus()),
    cluster_name: deps.identity('').clusterName ?? '',
    stranded_sets: (await countStranded(deps.barrier, 'performance')).sets,
  };
}

function newerPrimaryStatus(role: PerformanceSecondaryRole): NewerPrimary | null {
  const newer = role.newerPrimary();
  if (newer === undefined) return null;
  return {
    time: rfc3339(newer.time),
    epoch: newer.epoch.counter,
    cluster_name: newer.clusterName || null,
    api_address: newer.apiAddress || null,
    reason: role.replacedText() ?? '',
  };
}

function promotionStatus(promotion: Promotion | undefined): PerformancePromotion | null {
  if (promotion === undefined) return null;
  const { time, epoch, loss, isForced, hasRejoined } = promotion;
  return {
    time: rfc3339(time),
    epoch,
    planned: loss.kind === 'nothing',
    forced: isForced,
    missing_seconds: loss.kind === 'nothing' ? 0 : seconds(loss.kind === 'latest' ? loss.ms : undefined),
    former_primary_rejoined: hasRejoined,
    summary: lossText(loss),
  };
}

function linkStatus(follower: PerformanceFollower | undefined, lagMs: number | undefined) {
  if (follower === undefined) {
    const noPrimary = { primary_cluster_addr: '', known_primary_cluster_addrs: [], primaries: [] };
    return { state: 'idle', connection_state: 'idle', ...noPrimary } as const;
  }
  const { link, session, lastSession, problem } = follower;
  const sync = session?.sync;
  const heartbeat = lastSession?.heartbeat;
  const primary: PerformancePeer = {
    api_address: lastSession?.connected.welcome.apiAddress ?? link.primaryApiAddress,
    cluster_address: shownAddress(lastSession?.connected.address ?? link.primaryAddress),
    cluster_name: lastSession?.connected.welcome.clusterName ?? link.primaryClusterName ?? null,
    build: lastSession?.connected.welcome.software ?? null,
    connection_status: session === undefined ? 'disconnected' : 'connected',
    ...(heartbeat && heartbeatFields({ ...heartbeat, lagMs })),
  };
  const syncing = sync?.phase === 'sync' ? 'merkle-sync' : 'merkle-diff';
  const unconnected = problem === undefined ? 'connecting' : 'transient_failure';
  return {
    state:
      session === undefined || session.isPaused || session.awaitedRootKey
        ? 'idle'
        : session.isVerified
          ? 'stream-wals'
          : syncing,
    connection_state: session === undefined ? unconnected : 'ready',
    primary_cluster_addr: shownAddress(link.primaryAddress),
    known_primary_cluster_addrs: primaryAddresses(link).map(shownAddress),
    primaries: [primary],
    ...(sync && { sync_progress: sync.done, sync_total_keys: sync.total }),
    ...(sync?.phase === 'sync' && {
      merkle_sync_progress: { sync_progress: sync.done, sync_total_keys: sync.total },
    }),
  } as const;
}

function secondaryEntry(id: string, session: SessionView | undefined, now: number) {
  const heartbeat = session?.heartbeat;
  const lagMs = session && lagMsOf(session, now);
  return {
    node_id: id,
    api_address: session?.hello.apiAddress ?? '',
    cluster_address: session?.hello.clusterAddress ?? '',
    cluster_name: session?.hello.clusterName ?? null,
    build: session?.hello.software ?? null,
    connection_status: session?.connected ? 'connected' : 'disconnected',
    ...(heartbeat && heartbeatFields({ ...heartbeat, lagMs })),
    last_remote_wal: session?.applied ?? null,
    lag_seconds: seconds(lagMs),
    filtered_merkle_root: heartbeat?.root === undefined ? null : shownRoot(heartbeat.root),
  } as const;
}

function heartbeatFields(facts: {
  readonly time: number;
  readonly roundTripMs: number;
  readonly clockSkewMs: number;
  readonly lagMs: number | undefined;
}) {
  return {
    last_heartbeat: rfc3339(facts.time),
    last_heartbeat_duration_ms: String(facts.roundTripMs),
    clock_skew_ms: String(facts.clockSkewMs),
    ...(facts.lagMs !== undefined && { replication_primary_canary_age_ms: String(Math.round(facts.lagMs)) }),
  };
}

function seconds(ms: number | undefined): number | null {
  return ms === undefined ? null : Math.round(ms) / 1000;
}
