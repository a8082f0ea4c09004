/**
 * Computes the health of each server from its heartbeat, its Raft member (its etcd process) and its store (its copy of the data).
 * Pure.
 *
 * The durations that autopilot acts on count only the time in which this node was watching. They start at zero on a new active
 * node, and neither a process pause nor a step of the wall clock adds to them.
 */

import type { RaftProblem } from '@holdfast/api/raft-state';
import { NODE_ECHO_MS } from '../../base/limits.ts';
import type { AutopilotSettings } from '../../model/ha/autopilot-settings.ts';
import type { Member } from '../../model/ha/nodes.ts';
import type { RaftServer } from '../../model/ha/raft.ts';
import { heartbeatOf } from '../../model/ha/raft.ts';

export type ServerHealth = RaftServer & {
  /** Whether this server is the active node. */
  readonly leader: boolean;
  /** Undefined while it is healthy. */
  readonly problem: RaftProblem | undefined;
  /** The Vault API level in its heartbeat. */
  readonly apiLevel: string | undefined;
  /** The age of its heartbeat. */
  readonly lastContactMs: number;
  /** The last known state of its member. */
  readonly lastRaft: RaftServer['raft'];
  /** The problem of its store when the server last responded. */
  readonly storeProblem: RaftProblem | undefined;
  /** How long its member has not responded. */
  readonly raftSilentMs: number;
  /** How long there has been neither a heartbeat nor a response from its member. */
  readonly silentMs: number;
  /** How long it has been in its current state, healthy or unhealthy. */
  readonly stableMs: number;
  /** When that began, ms since 1970. For display only. */
  readonly stableSince: number;
  /** It has been unhealthy for longer than an election takes. */
  readonly hasLastingProblem: boolean;
};

export type Observation = {
  readonly leaderId: string;
  readonly servers: readonly RaftServer[];
  readonly heartbeats: readonly Member[];
  /** Time since the previous observation, on the monotonic clock. */
  readonly elapsedMs: number;
  readonly now: number;
  /** `performance_multiplier`. */
  readonly multiplier: number;
};

/** A longer gap between two observations is a pause or an outage of the observer. */
const STEP_MS_MAX = 3000;
/** A heartbeat of this age shows that its node is running. */
const FRESH_MS: number = 3 * NODE_ECHO_MS;
/** A voter that is unhealthy for less than this keeps its vote: terms differ briefly in every election. */
const FAILED_MS = 3000;

/** Returns the health of every server, given the previous result and a new observation. */
export function assessHealth(
  previous: readonly ServerHealth[],
  seen: Observation,
  settings: AutopilotSettings,
): readonly ServerHealth[] {
  const reference = seen.servers.find(({ id }) => id === seen.leaderId);
  return seen.servers.map((server) => {
    const before = previous.find(({ id }) => id === server.id);
    const stepMs = before === undefined ? 0 : Math.min(seen.elapsedMs, STEP_MS_MAX);
    const leader = server.id === seen.leaderId;
    const heartbeat = heartbeatOf(server, seen.heartbeats);
    const lastContactMs = leader ? 0 : (heartbeat?.lastEchoAgoMs ?? (before?.lastContactMs ?? 0) + stepMs);
    const answers = server.raft !== undefined;
    const isRunning =
      leader || answers || (heartbeat !== undefined && lastContactMs <= FRESH_MS * seen.multiplier);
    const facts = {
      ...server,
      leader,
      apiLevel: heartbeat?.version ?? before?.apiLevel,
      lastContactMs,
      lastRaft: server.raft ?? (server.hasMember ? before?.lastRaft : undefined),
      storeProblem: storeProblem(server, before, reference, settings),
      raftSilentMs: answers || !server.hasMember ? 0 : (before?.raftSilentMs ?? 0) + stepMs,
      silentMs: isRunning ? 0 : (before?.silentMs ?? 0) + stepMs,
    };
    const problem =
      reportedDamage(server) ??
      (leader ? undefined : heartbeatProblem(heartbeat, settings)) ??
      raftProblem(facts, reference?.raft, settings) ??
      facts.storeProblem;
    const stable =
      before !== undefined && isHealthy(before) === (problem === undefined)
        ? { stableMs: before.stableMs + stepMs, stableSince: before.stableSince }
        : { stableMs: 0, stableSince: seen.now };
    const hasLastingProblem = problem !== undefined && stable.stableMs >= FAILED_MS * seen.multiplier;
    return { ...facts, ...stable, problem, hasLastingProblem };
  });
}

export function isHealthy({ problem }: ServerHealth): boolean {
  return problem === undefined;
}

/** Whether a server has been silent for long enough to be removed. */
export function isDead({ silentMs }: ServerHealth, settings: AutopilotSettings): boolean {
  return settings.cleanupDeadServers && silentMs > settings.deadServerLastContactThresholdMs;
}

/**
 * How many more voters may fail before the quorum is lost. As in Vault, a sealed voter counts as failed. So does one that has not
 * yet stored the last change of the voters (`hasOldVoters`).
 */
export function failureTolerance(servers: readonly ServerHealth[]): number {
  const voters = servers.filter(({ voter }) => voter);
  const able = voters.filter((voter) => isHealthy(voter) && !voter.hasOldVoters);
  return Math.max(0, able.length - (Math.floor(voters.length / 2) + 1));
}

/** The failure tolerance if voters fail one at a time, and autopilot promotes a spare after each. */
export function optimisticFailureTolerance(servers: readonly ServerHealth[]): number {
  const tolerance = failureTolerance(servers);
  const spares = servers.filter((server) => !server.voter && !server.nonVoter && isHealthy(server));
  // A promotion needs a quorum.
  return tolerance === 0 ? 0 : tolerance + spares.length;
}

function heartbeatProblem(
  heartbeat: Member | undefined,
  settings: AutopilotSettings,
): RaftProblem | undefined {
  if (heartbeat === undefined) return 'no-contact';
  // A threshold below the heartbeat interval would make every server flap.
  if (heartbeat.lastEchoAgoMs > Math.max(settings.lastContactThresholdMs, 2 * NODE_ECHO_MS))
    return 'no-contact';
  return heartbeat.sealed ? 'sealed' : undefined;
}

/**
 * Returns the damage that a server reports. It takes precedence over other problems, because it is also why such a node is sealed
 * or sends no heartbeat.
 */
function reportedDamage({ store, isLogDamaged }: RaftServer): RaftProblem | undefined {
  if (isLogDamaged) return 'log-damaged';
  return typeof store === 'object' && store.state !== 'complete' ? `store-${store.state}` : undefined;
}

function storeProblem(
  server: RaftServer,
  before: ServerHealth | undefined,
  reference: RaftServer | undefined,
  settings: AutopilotSettings,
): RaftProblem | undefined {
  const { store } = server;
  if (store === undefined) return undefined;
  if (store === 'unknown') {
    // `last_contact_threshold` decides when silence makes a server unhealthy.
    const isSilent = server.hasMember && server.raft === undefined;
    return isSilent && before?.store !== undefined ? before.storeProblem : 'store-unknown';
  }
  if (store.state !== 'complete') return `store-${store.state}`;
  if (store.problem !== undefined) return 'store-stalled';
  const newest = typeof reference?.store === 'object' ? reference.store : store;
  if ((newest.swapped ?? 0) > store.applied && store.prepared === undefined) return 'store-incomplete';
  return newest.applied - store.applied > settings.maxTrailingLogs ? 'trailing' : undefined;
}

function raftProblem(
  server: RaftServer & Pick<ServerHealth, 'lastRaft' | 'raftSilentMs'>,
  reference: RaftServer['raft'],
  settings: AutopilotSettings,
): RaftProblem | undefined {
  if (!server.hasMember) return undefined;
  if (server.lastRaft === undefined || server.raftSilentMs > settings.lastContactThresholdMs) {
    return 'raft-unreachable';
  }
  if (server.raft === undefined || reference === undefined) return undefined;
  if (server.raft.term !== reference.term) return 'other-term';
  // A store's lag is measured in commits, because one large commit is thousands of etcd entries.
  if (server.store !== undefined) return undefined;
  return reference.appliedIndex - server.raft.appliedIndex > settings.maxTrailingLogs
    ? 'trailing'
    : undefined;
}
