/** sys/health: the state of this node as an HTTP status, for load balancers and probes. */
import type { Fields, NodeState } from '@holdfast/api';
import { sysHealth } from '@holdfast/api/endpoints/sys-status';
import { parseBool } from '@holdfast/api/values';
import { Refusal } from '../../base/refusal.ts';
import { withDeadline } from '../../base/scope.ts';
import { LOCAL_CAUSES } from '../../model/ha/fitness.ts';
import type { Json } from '../../model/logical/request.ts';
import { isExported } from '../../storage/ledger/features.ts';
import { isAwaitingData } from '../../storage/seal/awaiting-data.ts';
import { type Core, clusterState, type SystemHandler, systemRoute } from '../kernel/core.ts';
import { mayBeReplaced, type NodeStatus, nodeStatusOf } from './node-status.ts';
import { autoSealFields, fitnessFields, storageFields } from './seal-status.ts';

type HealthFields = Fields<typeof sysHealth>;
type HealthState = NodeState | 'performance-standby' | 'ha-unhealthy' | 'removed';

/** A Raft standby without an active node for this long is unhealthy, ms. A takeover is shorter. */
const HA_SILENCE_MS_MAX = 5000;
/** How long a readiness probe waits for the Raft leader, ms. */
const READY_MS_MAX = 900;

/** The status code of each state, and the query parameters that override it. The first one that is given applies. */
const CODES: {
  readonly [state in HealthState]: {
    readonly status: number;
    readonly fields: readonly (keyof HealthFields)[];
  };
} = {
  uninitialized: { status: 501, fields: ['uninitcode'] },
  sealed: { status: 503, fields: ['sealedcode'] },
  standby: { status: 429, fields: ['standbycode'] },
  'performance-standby': { status: 473, fields: ['performancestandbycode'] },
  'dr-secondary': { status: 472, fields: ['drsecondarycode'] },
  // A fenced cluster refuses all other requests, so load balancers must send no client here. Those that route to DR secondaries
  // or sealed nodes are meant for operators, who have to reach this cluster to demote it.
  fenced: { status: 503, fields: ['fencedcode', 'drsecondarycode', 'sealedcode'] },
  active: { status: 200, fields: ['activecode'] },
  'ha-unhealthy': { status: 474, fields: ['haunhealthycode'] },
  removed: { status: 530, fields: ['removedcode'] },
};

const CODE_FIELDS = [
  'activecode',
  'standbycode',
  'drsecondarycode',
  'performancestandbycode',
  'sealedcode',
  'uninitcode',
  'fencedcode',
  'haunhealthycode',
  'removedcode',
  'unfitcode',
] as const;

/** Parses a flag, or returns undefined if it is not a boolean. Empty is false: load balancers ask for `/v1/sys/health?standbyok`. */
function flagValue(flag = ''): boolean | undefined {
  return flag === '' ? false : parseBool(flag.toLowerCase());
}

/** A malformed parameter is a 400 without text, as in Vault. */
function check(fields: HealthFields): void {
  const codes = CODE_FIELDS.map((name) => fields[name]).filter((value) => value !== undefined);
  const flags = [fields.standbyok, fields.perfstandbyok, fields.ready].filter((value) => value !== undefined);
  const wellFormed =
    codes.every((code) => /^\d{3}$/.test(code) && Number(code) >= 200 && Number(code) <= 599) &&
    flags.every((flag) => flagValue(flag) !== undefined);
  if (!wellFormed) throw new Refusal(400, []);
}

/**
 * Returns the state whose status code this node reports. A standby node reports its cluster's state if the cluster serves no
 * clients, or if the caller accepts standby nodes. A node without its database reports `sealed`, because liveness probes accept
 * both.
 */
function reportedState(core: Core, nodeStatus: NodeStatus, fields: HealthFields): HealthState {
  const { state, performanceStandby, servesReads } = nodeStatus;
  if (core.stoppingAs?.() !== undefined) return state;
  if (core.raftLifecycle === undefined) {
    if (state !== 'uninitialized' && core.ha.database.isUnreachable()) return 'sealed';
  } else {
    if (core.raftLifecycle.isRemoved()) return 'removed';
    // As in Vault, a standby that has not met an active node since its start is an ordinary one.
    if (state === 'standby' && core.ha.activeSeenAgoMs?.() !== undefined && !isConnected(core))
      return 'ha-unhealthy';
  }
  const cluster = reportedClusterState(core, state);
  if (state !== 'standby' || cluster !== 'active') return cluster;
  if (servesReads) return flagValue(fields.perfstandbyok) ? 'active' : 'performance-standby';
  return flagValue(fields.standbyok) || (performanceStandby && flagValue(fields.perfstandbyok))
    ? (core.knownRole() ?? 'sealed')
    : 'standby';
}

/**
 * Returns the cluster's state as clients experience it: a former primary forwards their requests, and one that is out of service
 * refuses them.
 */
function reportedClusterState(core: Core, state: NodeState): NodeState {
  const cluster = clusterState(core);
  if (cluster === 'dr-secondary' && core.replication.forwarding.overlaps()) return 'active';
  if (cluster === 'active' && isAwaitingData(core.barrier.ledger)) return 'sealed';
  if (cluster === 'active' && isExported(core.barrier.ledger)) return 'fenced';
  return isOutOfService(core, state) ? 'fenced' : cluster;
}

function isOutOfService(core: Core, state: NodeState): boolean {
  if (clusterState(core) !== 'active') return false;
  return core.replication.isOutOfService(state === 'standby' ? 'of a standby node' : undefined);
}

function isConnected({ ha }: Core): boolean {
  const msMax = HA_SILENCE_MS_MAX * (ha.multiplier ?? 1);
  return !ha.database.isUnreachable() && (ha.activeSeenAgoMs?.() ?? msMax) < msMax;
}

/** Whether this node has the active role or could take it. A drain relies on it to stop one voter at a time. */
async function isReady(core: Core, { initialized, sealed, standby }: NodeStatus): Promise<boolean> {
  const { env, ha } = core;
  if (!initialized) return env.awaitsInitialization?.() === true;
  if (sealed || core.stoppingAs?.() !== undefined || ha.database.isUnreachable()) return false;
  if (!standby) return true;
  const checking = async () => isConnected(core) && ((await ha.hasJoined?.()) ?? true);
  return withDeadline(env.timers, READY_MS_MAX, 'no response', checking).catch(() => false);
}

function raftFields(core: Core, { standby }: NodeStatus): Json {
  if (core.raftLifecycle === undefined) return {};
  const ago = standby ? core.ha.activeSeenAgoMs?.() : undefined;
  return {
    removed_from_cluster: core.raftLifecycle.isRemoved(),
    ...(standby && { ha_connection_healthy: isConnected(core) }),
    ...(ago !== undefined && { last_request_forwarding_heartbeat_ms: Math.round(ago) }),
  };
}

/**
 * Returns the performance replication mode to report. A DR secondary reports `disabled`: it has a copy of its primary's
 * performance role, but does not act on it.
 */
function performanceMode(core: Core): string {
  const { performance } = core.replication;
  if (clusterState(core) !== 'active') return 'disabled';
  // Clients wait for a mode here, and then expect it in the status.
  return core.nodeState() === 'standby' ? performance.mode() : performance.reportedMode();
}

/** The DR epoch, for clients that choose among several addresses. A standby node may not know the latest epoch yet. */
function epochFields({ replication, barrier }: Core): Json {
  const setId = replication.drSetId();
  const epoch = setId === undefined ? undefined : barrier.ledger.epochs().at(-1);
  if (epoch === undefined) return {};
  return { replication_dr_set_id: setId, replication_dr_epoch: { counter: epoch.counter, id: epoch.id } };
}

function healthJson(core: Core, nodeStatus: NodeStatus): Json {
  const { state, initialized, sealed, standby, performanceStandby } = nodeStatus;
  const open = !sealed;
  const seal = core.seal.remembered();
  const identity = open ? core.identity() : undefined;
  return {
    initialized,
    sealed,
    standby: sealed || standby,
    performance_standby: performanceStandby,
    replication_performance_mode: open ? performanceMode(core) : 'unknown',
    replication_dr_mode: open ? core.replication.drMode() : 'unknown',
    ...(open && epochFields(core)),
    server_time_utc: Math.floor(core.env.clock.now() / 1000),
    version: core.config.apiLevel,
    enterprise: false,
    ...(identity && { cluster_name: identity.clusterName, cluster_id: identity.clusterId }),
    echo_duration_ms: 0,
    clock_skew_ms: 0,
    replication_primary_canary_age_ms: 0,
    ...(seal && autoSealFields(seal)),
    ...(open && !standby && core.replication.health()),
    ...(open && core.replication.forwarding.overlaps() && { forwarding_to_primary: true }),
    ...(open && core.replication.performance.roles.isFenced() && { replication_performance_fenced: true }),
    ...(isOutOfService(core, state) && { write_lease_lapsed: true }),
    ...(open && isAwaitingData(core.barrier.ledger) && { awaiting_data: true }),
    ...(open && isExported(core.barrier.ledger) && { exported: true }),
    ...storageFields(core),
    ...fitnessFields(core),
    ...raftFields(core, nodeStatus),
  };
}

const read: SystemHandler<typeof sysHealth> = async ({ core, fields }) => {
  check(fields);
  const isUnsure = await mayBeReplaced(core);
  const nodeStatus = nodeStatusOf(core);
  if (!nodeStatus.sealed) core.replication.forwarding.noteHealthCheck();
  const state =
    isUnsure && !nodeStatus.sealed && !nodeStatus.standby
      ? 'ha-unhealthy'
      : reportedState(core, nodeStatus, fields);
  const { status, fields: names } = CODES[state];
  const first =
    state === 'standby' && nodeStatus.performanceStandby ? fields.performancestandbycode : undefined;
  // An unfit node has failed a local health check. By default it stays in the load balancer: no other node is in better shape, or
  // that one would be active, and operators repair it through the API.
  const isUnfit = state === 'active' && core.fitness?.causes().some((cause) => LOCAL_CAUSES.includes(cause));
  const given = [isUnfit ? fields.unfitcode : undefined, first, ...names.map((name) => fields[name])].find(
    (code) => code !== undefined,
  );
  const faults = flagValue(fields.faults) ? core.env.faults?.() : undefined;
  const body = healthJson(core, nodeStatus);
  const readiness = flagValue(fields.ready) && (!isUnsure && (await isReady(core, nodeStatus)) ? 200 : 503);
  const code = readiness || Number(given ?? status);
  return { status: code, bare: faults ? { ...body, faults: [...faults] } : body };
};

export const healthRoute = systemRoute(sysHealth, { read });
