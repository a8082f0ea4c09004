/**
 * The interfaces through which the system endpoints (sys/*) use the rest of the server. `vault.ts` wires a `Core`; tests build
 * their own. In-memory state (keyring, ceremonies, links) is behind these interfaces and nowhere else.
 */

import type { Endpoint, NodeState } from '@holdfast/api';
import type { Lockout } from '../../backends/auth/lockout/lockout.ts';
import type { LockoutConfig } from '../../backends/auth/lockout/settings.ts';
import { issuersOf } from '../../backends/auth/token/issuers.ts';
import type { Backups } from '../../backup/backups.ts';
import type { Drills } from '../../backup/drill/drills.ts';
import type { Env, LogLevel } from '../../base/env.ts';
import type { Memory } from '../../base/memory.ts';
import type { AuditBroker } from '../../model/audit/broker.ts';
import type { AutopilotControl, AutopilotIntervals } from '../../model/ha/autopilot.ts';
import type { DrainThenStop, StoppedState } from '../../model/ha/drain.ts';
import type { Fitness } from '../../model/ha/fitness.ts';
import type { RaftCluster } from '../../model/ha/raft.ts';
import type { RaftLifecycle } from '../../model/ha/raft-lifecycle.ts';
import type { HaState } from '../../model/ha/state.ts';
import type { Backend } from '../../model/logical/backend.ts';
import type { Context, EpochStart, Route } from '../../model/logical/context.ts';
import {
  type ExternalCallHandler,
  type ExternalContext,
  withExternalCall,
} from '../../model/logical/external-call.ts';
import type { Mounts } from '../../model/logical/instance.ts';
import type { Response } from '../../model/logical/request.ts';
import type { TokenDeps } from '../../model/tokens/deps.ts';
import { jwtTokenText } from '../../model/wrapping/jwt.ts';
import type { ReplicationControl } from '../../replication/control.ts';
import type { SafetySettings } from '../../replication/dr/safety/settings.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { Store } from '../../storage/barrier/store.ts';
import type { Ceremonies } from '../../storage/seal/ceremonies.ts';
import type { SealControl } from '../../storage/seal/control.ts';
import type { InFlight, WorkerRequests } from './bulkheads/in-flight.ts';
import type { ConversionControl } from './conversions.ts';
import type { EventBus } from './events/bus.ts';
import type { ExportControl } from './exports.ts';
import type { LeaseQuotas } from './quotas/lease-quotas.ts';

/** The limits on concurrent requests, external calls and request body bytes that all tenants of one thread share. */
export type Capacity = { readonly requests: number; readonly calls: number };

export type CoreConfig = {
  /** `api_addr`, '' when none. */
  readonly apiAddress: string;
  /** `cluster_addr` (`https://host:8201`), '' when none. */
  readonly clusterAddress: string;
  /** `site_addr` (`https://host:8201`). */
  readonly siteAddress?: string | undefined;
  /**
   * For automatic initialization: the random ID of this process. A Raft node that may initialize a new cluster also has `sees`,
   * the IDs of all candidates that it knows (`node/self-init/founder.ts`).
   */
  readonly selfInit?: { readonly id: string; readonly sees?: string } | undefined;
  readonly clusterName: string | undefined;
  readonly defaultLeaseTtlMs: number;
  readonly maxLeaseTtlMs: number;
  /** Vault API level such as "2.0.1" (what `version` fields say), our own version, and build date (RFC 3339). */
  readonly apiLevel: string;
  readonly version: string;
  readonly buildDate: string;
  /** Our version with its commit: `0.2.0+1a2b3c4d`. */
  readonly build?: string;
  readonly storageType: string;
  /** `node_id` of storage "raft"; absent or '' when none is configured. */
  readonly raftNodeId?: string;
  readonly autopilot?: AutopilotIntervals;
  readonly haEnabled: boolean;
  /** `disable_performance_standby = false`: this node serves reads while it is a standby. */
  readonly performanceStandby?: boolean;
  /** `allow_forwarding_via_header`. */
  readonly forwardsViaHeader?: boolean;
  readonly logLevel: string;
  /** Names of endpoint groups that need no token: generate-operation-token, generate-root, rekey. */
  readonly unauthenticatedAccess: readonly string[];
  readonly rawStorageEndpoint: boolean;
  /** `strict_parsing`, which has three states: unset is between the two values (`validation/strict-parsing.ts`). */
  readonly strictParsing?: boolean | undefined;
  /** The handlers are run by the conversion of a Vault or OpenBao snapshot, not for a client. */
  readonly isConversion?: boolean;
  /** `allow_server_credentials_in_namespaces`. */
  readonly sharesCredentials?: boolean;
  /** `default_max_request_duration`, ms. */
  readonly requestMsMax?: number;
  /** The limits of the main thread, and of each request worker. Defaults to the built-in limits. */
  readonly capacity?: Capacity | undefined;
  readonly workerCapacity?: Capacity;
  /** Defaults to Vault's settings. */
  readonly userLockout?: LockoutConfig;
  /** Size limit of the WAL retained for secondaries, bytes. Defaults to the built-in limit. */
  readonly logRetainedBytesMax?: number;
  /** The node is a copy of a disk, and is cut off from all that it shares with its original. */
  readonly isIsolatedCopy?: boolean;
  /** Bytes per second that a sync may fetch; 0 or absent is no limit. */
  readonly syncBytesPerSecond?: number;
  /** `best_effort_wal_wait_duration`, ms; defaults to Vault's value. */
  readonly walWaitMs?: number | undefined;
  /** VAULT_DISABLE_LOCAL_AUTH_MOUNT_ENTITIES: a login at a local auth mount gets no entity. */
  readonly disableLocalEntities?: boolean;
  /** Write lease, synchronous mode and the grace period of leases. If absent, the defaults apply. */
  readonly safety?: SafetySettings;
  /** Config file as sys/config/state/sanitized shows it. */
  readonly sanitized: Readonly<Record<string, unknown>>;
};

/** The levels of the server's log, by subsystem ("core", "replication"). They last until the server ends. */
export interface Loggers {
  levels(): Readonly<Record<string, LogLevel>>;
  /** Sets the level of every subsystem. */
  setLevel(level: LogLevel): void;
  /** Sets the level of one subsystem. Returns false if there is no such subsystem. */
  setLevelOf(subsystem: string, level: LogLevel): boolean;
  /**
   * Passes every line at `level` or above to `take`, regardless of the log's own level, until the returned function is called.
   * "standard" is the format of the log itself.
   */
  watch(level: LogLevel, format: 'standard' | 'json', take: (line: string) => void): () => void;
}

/** Everything that the kernel and the sys/* handlers use on one node. */
export interface Core {
  readonly env: Env;
  readonly config: CoreConfig;
  readonly store: Store;
  readonly barrier: BarrierControl;
  readonly seal: SealControl;
  readonly ceremonies: Ceremonies;
  readonly replication: ReplicationControl;
  readonly backups: Backups;
  readonly drills: Drills;
  /** Absent where there is no scratch storage, as in a drill's own copy. */
  readonly conversions?: ConversionControl | undefined;
  /** Absent in the same cases as `conversions`. */
  readonly exports?: ExportControl | undefined;
  readonly audit: AuditBroker;
  /** The health checks that can make this node unfit for the active role. Absent in a kernel without a node. */
  readonly fitness?: Pick<Fitness, 'causes' | 'doubts'>;
  readonly events: EventBus;
  readonly loggers: Loggers;
  /** Every type of engine and auth method. */
  readonly backends: readonly Backend[];
  /** Tracks the users who are locked out after failed logins. */
  readonly lockout: Lockout;
  readonly leaseQuotas: LeaseQuotas;
  /** The mount instances of the current role. */
  readonly mounts: Mounts;
  /** Caches that belong to no mount, such as compiled policies. Cleared whenever this node leaves a role. */
  readonly memory: Memory;
  /** Lists the cluster's epochs, for the secrets engines. */
  readonly epochs: () => readonly EpochStart[];
  readonly inFlight: InFlight;
  readonly workers?: WorkerRequests | undefined;
  /** Every route, for OpenAPI and path-help. */
  readonly routes: readonly Route[];
  /** Prometheus text and Vault's JSON form of the metrics. */
  metrics(format: 'prometheus' | 'json'): { readonly contentType: string; readonly text: string };
  /** Facts of the host for sys/host-info (gopsutil-like JSON). */
  hostInfo(): Promise<Readonly<Record<string, unknown>>>;
  nodeState(): NodeState;
  /** During a role change, resolves when it has ended. */
  roleChange?(): Promise<void> | undefined;
  /** Whether this node is a standby that serves reads now. */
  servesReads?(): boolean;
  /** Undefined until this node has loaded its DR role. It remains set after a stop. */
  knownRole(): RoleState | undefined;
  readonly ha: HaState;
  /** Absent on a lone Raft node, and with other storage. */
  readonly raft?: RaftCluster;
  /** Present together with `raft`. */
  readonly autopilot?: AutopilotControl;
  /** Present on every server with Raft storage, lone or not. */
  readonly raftLifecycle?: RaftLifecycle;
  /** Cluster identity (sys/health `cluster_id`, `cluster_name`); undefined while sealed. */
  identity(): { readonly clusterId: string; readonly clusterName: string } | undefined;
  /** ms since 1970 when this node took up its present role; undefined while it is sealed. */
  activeSince(): number | undefined;
  /** Why this node sealed itself; undefined if there is nothing to report. */
  sealedFor?(): string | undefined;
  /** Gives up the active role to another node (sys/step-down). A single node takes it again. */
  stepDown(): Promise<void>;
  /** Runs a role change or stop after the calls to external systems have finished. */
  readonly drain: DrainThenStop;
  /** While a stop waits for calls to external systems: the state that clients see already. */
  stoppingAs?(): StoppedState | undefined;
}

/** The state of this cluster's active node. A standby node returns the last state that it knows. */
export function clusterState(core: Core): Exclude<NodeState, 'standby'> {
  const state = core.nodeState();
  return state === 'standby' ? (core.knownRole() ?? roleState(core.replication)) : state;
}

export type RoleState = 'active' | 'dr-secondary' | 'fenced';

/** The state of a serving node, by the DR role of its cluster. */
export function roleState(replication: ReplicationControl): RoleState {
  if (replication.fenced()) return 'fenced';
  const mode = replication.drMode();
  return mode === 'secondary' || mode === 'bootstrapping' ? 'dr-secondary' : 'active';
}

export type SystemContext<E extends Endpoint = Endpoint> = Context<E> & { readonly core: Core };
export type SystemHandler<E extends Endpoint> = (context: SystemContext<E>) => Promise<Response>;

/** Declares the route of a sys endpoint. It is like `route`, but the handlers also get the core. */
export function systemRoute<E extends Endpoint>(
  endpoint: E,
  handlers: { readonly [operation in keyof E['operations']]: SystemHandler<E> },
): Route {
  // The kernel passes a SystemContext to every sys route.
  return { endpoint, handlers: handlers as unknown as Route['handlers'] };
}

/**
 * `withExternalCall` for sys endpoints: builds a handler with work outside any transaction. `prepare` reads its input in a
 * transaction, `call` does the work, and `handle` stores the result in another transaction. If `tryLocal` returns a response, the
 * others do not run.
 */
export function withSystemExternalCall<Call extends Pick<SystemContext, 'core'>, Input, Result>(parts: {
  readonly tryLocal?: (call: Call) => Promise<Response | undefined>;
  readonly prepare: (call: Call) => Promise<Input>;
  readonly call: (input: Input, external: ExternalContext) => Promise<Result>;
  readonly handle: (call: Call, result: Result) => Promise<Response>;
}): (call: Call) => Promise<Response> {
  // The kernel passes a SystemContext to every sys route.
  const handler: unknown = withExternalCall(parts as unknown as ExternalCallHandler<Endpoint, Input, Result>);
  return handler as (call: Call) => Promise<Response>;
}

/** `systemRoute` for several endpoints that share their handlers. */
export function systemRoutes<E extends Endpoint>(
  endpoints: readonly E[],
  handlers: Parameters<typeof systemRoute<E>>[1],
): readonly Route[] {
  return endpoints.map((endpoint) => systemRoute(endpoint, handlers));
}

/** Builds the dependencies of the token functions from a core. */
export function tokenDeps(core: Core): TokenDeps {
  return { env: core.env, cipher: core.barrier.cipher, jwtTokenText, issuers: issuersOf(core) };
}
