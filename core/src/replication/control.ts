/** What sys/replication/* asks of the replication of this cluster. */

import type { DrStatus } from '@holdfast/api/dr-status';
import type { Readiness, Sighting, WhoServes } from '@holdfast/api/failover';
import type { TopologyCluster } from '@holdfast/api/history';
import type { NodeHealth } from '@holdfast/api/node-health';
import type { SourceDetails, SourceKeyProgress } from '@holdfast/api/warm-standby';
import type { Bytes } from '../base/bytes.ts';
import type { Memory } from '../base/memory.ts';
import type { Caller } from '../model/logical/context.ts';
import type { Response } from '../model/logical/request.ts';
import type { AccessQuestion } from '../model/policy/acl.ts';
import type { Tx } from '../storage/barrier/store.ts';
import type { Entry } from '../storage/engine/engine.ts';
import type { RekeyGuard } from '../storage/seal/ceremonies.ts';
import type { Activations } from './activations.ts';
import type { ConvertedOptions, Restored, RestoreOptions } from './dr/commands/restore.ts';
import type { Forwarding } from './dr/forwarding.ts';
import type { KeyGuard } from './dr/keys/key-guard.ts';
import type { LostRekeyControl } from './dr/keys/settle-rekey.ts';
import type { StatusCaller } from './dr/operation-token.ts';
import type { Mode } from './dr/role.ts';
import type { WriteGuard } from './dr/safety/write-guard.ts';
import type { SourceOptions } from './dr/source/settings.ts';
import type { AutoFailover } from './dr/witness/auto-failover.ts';
import type { SecondaryTokenOptions } from './link/enroll/issue.ts';
import type { ConnectOptions } from './link/enroll/unwrap.ts';
import type { FailoverDriver } from './operations/auto-failover/driver.ts';
import type { DoctorOptions } from './operations/doctor/doctor.ts';
import type { Membership, NodeFindings } from './operations/doctor/node.ts';
import type { ClusterHistory } from './operations/history/history.ts';
import type { Hooks } from './operations/hooks/hooks.ts';
import type { PerformanceMonitor } from './operations/performance/monitor.ts';
import type { StrandedSurvey } from './operations/stranded-survey.ts';
import type { Workflows } from './operations/workflows/workflows.ts';
import type { Performance } from './performance/performance.ts';
import type { ReplicationKind } from './skeleton/kind.ts';
import type { StrandedChange, StrandedRecord } from './skeleton/stranded/export.ts';
import type { StrandedSet } from './skeleton/stranded/set.ts';
import type { VersionGate } from './version-gate.ts';

export type DrMode = Mode;

export interface ReplicationControl {
  readonly performance: Performance;
  readonly versionGate: VersionGate;
  readonly performanceMonitor: Pick<PerformanceMonitor, 'readiness' | 'promote' | 'topology'> & {
    readonly history: ClusterHistory;
  };
  readonly history: ClusterHistory;
  readonly hooks: Pick<Hooks, 'status' | 'test' | 'reload'>;
  /** The write lease and synchronous mode. */
  readonly guard: WriteGuard;
  readonly witness: Pick<AutoFailover, 'configure' | 'view' | 'sealing' | 'disarmForSeal' | 'awaitsTakeover'>;
  readonly autoFailover: Pick<FailoverDriver, 'configure' | 'status' | 'fields'>;
  /** What becomes of clients' requests during a switchover, and after it. */
  readonly forwarding: Forwarding;
  /** This primary has `stop_reads`, and its write lease has lapsed. A standby node tells what the active one has stored. */
  isOutOfService(asked?: 'of a standby node'): boolean;
  /** Key material that the secondaries have not confirmed. */
  readonly keys: KeyGuard;
  readonly rekeyGuard: RekeyGuard;
  readonly activations: Activations;
  readonly lostRekey: LostRekeyControl;
  /** The warm standby of a Vault or OpenBao cluster. */
  readonly source: {
    enable(options: SourceOptions): Promise<Response>;
    configure(options: SourceOptions): Promise<void>;
    details(): SourceDetails;
    /** Undefined discards the shares so far. */
    submitKey(share: Bytes | undefined, remoteAddress: string): Promise<SourceKeyProgress>;
  };
  drMode(): DrMode;
  /** Of a DR primary or secondary. The data of an initial sync is not yet that of its replication set. */
  drSetId(): string | undefined;
  /** Learned of a higher or forked epoch of its own set and stopped acknowledging (R8). */
  fenced(): boolean;
  /** Why a fenced cluster serves nobody, and what to do. */
  fencedText(): string;
  /**
   * Resolves, within STARTUP_CHECK_MS_MAX of a start or a process pause, when this cluster may act in its role: a primary has
   * heard from its secondaries that it still is the one, or is fenced, or has waited long enough (R8). Undefined when
   * there is nothing to wait for. Asked before a request is let in, and again before its answer leaves.
   */
  settled(): Promise<void> | undefined;
  /** The `data` of dr/status. */
  status(): Promise<DrStatus>;
  /** Both answer on a sealed node, too. */
  readiness(): Promise<Readiness>;
  whoServes(): Promise<WhoServes>;
  /** These two ask no other cluster, and work while this node is sealed. */
  ownSighting(): Promise<Sighting | undefined>;
  peerAddresses(): Promise<readonly string[]>;
  topology(): Promise<readonly TopologyCluster[]>;
  /** `address` must be that of a node of the replication set. */
  nodeHealth(address: string): Promise<NodeHealth>;
  readonly workflows: Pick<Workflows, 'plan' | 'run' | 'isRunning' | 'reports'>;
  /** Members that sys/health adds. */
  health(): Readonly<Record<string, unknown>>;

  enablePrimary(options: { readonly primaryClusterAddr: string }): Promise<Response>;
  /** Refusal 400 if `cluster` is the name or ID of another cluster. */
  demote(cluster?: string): Promise<Response>;
  /** `force`: also where another cluster serves in place of this one. */
  disable(options?: { readonly force: boolean }): Promise<Response>;
  secondaryToken(tx: Tx, options: SecondaryTokenOptions): Promise<Response>;
  revokeSecondary(options: { readonly id: string }): Promise<Response>;
  generatePublicKey(): Promise<Response>;
  enableSecondary(options: ConnectOptions): Promise<Response>;
  promote(options: {
    readonly primaryClusterAddr: string;
    readonly force: boolean;
    readonly withoutWitness?: boolean;
    readonly orderedBy?: string;
    readonly holder?: string | undefined;
  }): Promise<Response>;
  updatePrimary(
    options: ConnectOptions & {
      readonly updatePrimaryAddrs: readonly string[] | undefined;
      readonly force: boolean;
    },
  ): Promise<Response>;
  examineNode(membership: Membership): Promise<NodeFindings>;
  doctor(mode: ReplicationKind, options: DoctorOptions): Promise<Response>;
  recover(): Promise<Response>;
  reindex(force: boolean): Promise<Response>;
  merkleCheck(): Promise<Response>;

  /** What a snapshot keeps of the role of this cluster, as it is stored. Refusal 503 while it fetches its first data. */
  ownEntries(): Promise<readonly Entry[]>;
  /** Brings this cluster to the state in a snapshot. Until the file was read and checked whole, nothing changes. */
  restore(options: RestoreOptions): Promise<Restored>;
  restoreConverted(options: ConvertedOptions): Promise<void>;

  /**
   * Authorises a DR operation: the stored operation token, or a batch token whose policies grant the operation on
   * `path`, `update` without sudo when nothing else is asked; on a fenced cluster any of its tokens, by the same rule. A token that is bound to address ranges counts only
   * with the address that it comes from. Refusal 400 without a token, 403 for one that may not.
   */
  authorizeDrOperation(
    token: string | undefined,
    path: string,
    body: Readonly<Record<string, unknown>>,
    asked?: {
      readonly question?: AccessQuestion;
      readonly sudo?: boolean;
      readonly remoteAddress?: string;
      /** Caches the token's compiled policies. */
      readonly memory?: Memory;
    },
  ): Promise<Caller | 'operation-token'>;
  /** Whether a hardened listener shows the status to this token. The node must be unsealed. */
  mayReadStatus(caller: StatusCaller): Promise<boolean>;
  /** Stranded sets that this cluster keeps (R14), and the changes in one of them: keys, never values. */
  strandedSets(): Promise<readonly StrandedSet[]>;
  strandedChanges(id: string, from: number, limit: number): Promise<readonly StrandedChange[] | undefined>;
  /**
   * A page of the changes in a set, with the plaintext of keys that are `wanted`, and of the entries that were kept
   * besides when the set is not complete. `records` is undefined for an unknown set.
   */
  exportStranded(
    id: string,
    page: { readonly from: number; readonly limit: number },
    wanted: (key: string) => boolean,
  ): Promise<{ readonly records: readonly StrandedRecord[] | undefined; readonly next: number | undefined }>;
  /** The sets of this cluster and of its connected secondaries. */
  surveyStranded(quarantinedId?: string): Promise<StrandedSurvey>;
  /** Drops a set for good. Whether there was one. */
  dropStranded(id: string): Promise<boolean>;
  /** Stores a new operation token (hash only), replacing the last. */
  storeOperationToken(token: string): Promise<void>;
  deleteOperationToken(): Promise<void>;
}

/** The life of replication on a node: begins when it is unsealed, ends when it is sealed. */
export interface ReplicationLifecycle {
  /**
   * `continues`: another node of this cluster served until a moment ago. Then nobody has to be asked whether it still may.
   */
  start(options?: { readonly continues: boolean }): Promise<void>;
  /** On a node that stands by: reads which role the cluster has, and begins nothing. */
  observe(): Promise<void>;
  stop(): Promise<void>;
}
