/**
 * The interface through which the `sys/replication/*` endpoints control this cluster's replication. Most methods implement the
 * endpoint of the same name.
 */

import type { DrStatus } from '@holdfast/api/dr-status';
import type { Readiness } from '@holdfast/api/failover';
import type { SourceDetails, SourceKeyProgress } from '@holdfast/api/warm-standby';
import type { Bytes } from '../base/bytes.ts';
import type { Caller } from '../model/logical/context.ts';
import type { Response } from '../model/logical/request.ts';
import type { Tx } from '../storage/barrier/store.ts';
import type { Entry } from '../storage/engine/engine.ts';
import type { RekeyGuard } from '../storage/seal/ceremonies.ts';
import type { Activations } from './activations.ts';
import type { DrRequest } from './dr/authorize.ts';
import type { ConvertedOptions, Restored, RestoreOptions } from './dr/commands/restore.ts';
import type { UpdatePrimaryOptions } from './dr/commands/update-primary.ts';
import type { CopyState } from './dr/copy-state.ts';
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
import type { Reports } from './operations/reports/reports.ts';
import type { PrimaryLocator } from './operations/status/locator.ts';
import type { StrandedSurvey } from './operations/stranded-survey.ts';
import type { DirectPromotion } from './operations/workflows/direct-promote.ts';
import type { Workflows } from './operations/workflows/workflows.ts';
import type { Performance } from './performance/performance.ts';
import type { ReplicationKind } from './skeleton/kind.ts';
import type { StrandedChange, StrandedRecord } from './skeleton/stranded/export.ts';
import type { StrandedSet } from './skeleton/stranded/set.ts';
import type { VersionGate } from './version-gate.ts';

export type DrMode = Mode;

export interface ReplicationControl {
  readonly performance: Performance;
  /** Keeps a new storage feature unused until the other nodes and clusters support it. */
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
  /** Holds and forwards client requests during and after a switchover. */
  readonly forwarding: Forwarding;
  /** Whether this primary has `stop_reads` and its write lease has lapsed. A standby node reports what the active node stored. */
  isOutOfService(asked?: 'of a standby node'): boolean;
  /** Tracks new key material until the secondaries have confirmed it. */
  readonly keys: KeyGuard;
  /** Checks the other clusters before and after a rekey or root key rotation. */
  readonly rekeyGuard: RekeyGuard;
  /** Handles unused activation tokens when the root key changes. */
  readonly activations: Activations;
  /** Resolves a rekey that this cluster has and its new primary lacks, because a failover lost it. */
  readonly lostRekey: LostRekeyControl;
  /** Whether this cluster is a copy of another one, and what the two share. */
  readonly copyState: CopyState;
  /** The warm standby of a Vault or OpenBao cluster. */
  readonly source: {
    enable(options: SourceOptions): Promise<Response>;
    configure(options: SourceOptions): Promise<void>;
    details(): SourceDetails;
    /** Submits a key share of the source. Undefined discards the shares submitted so far. */
    submitKey(share: Bytes | undefined, remoteAddress: string): Promise<SourceKeyProgress>;
  };
  drMode(): DrMode;
  /** The replication set ID of a DR primary or secondary. During an initial sync the data does not yet belong to that set. */
  drSetId(): string | undefined;
  /** Whether this cluster has learned of a higher or forked epoch of its replication set and stopped acknowledging writes (R8). */
  fenced(): boolean;
  /** The message that explains why a fenced cluster refuses requests, and what to do. */
  fencedText(): string;
  /**
   * Waits for the startup check. Resolves within STARTUP_CHECK_MS_MAX of a start or a process pause, once the secondaries have
   * confirmed that this cluster is still the primary, or it is fenced, or the wait has timed out (R8). Returns undefined when
   * there is nothing to wait for. Called before a request is admitted, and again before its response is sent.
   */
  settled(): Promise<void> | undefined;
  /** The `data` of dr/status. */
  status(): Promise<DrStatus>;
  /** Returns the readiness for a failover. It also works on a sealed node. */
  readiness(): Promise<Readiness>;
  /** Finds the active primary, and the other clusters of the replication set. It also works on a sealed node. */
  readonly locator: PrimaryLocator;
  readonly workflows: Pick<Workflows, 'plan' | 'run' | 'isRunning' | 'reports'>;
  /** The signed reports of the replication set. */
  readonly reports: Pick<
    Reports,
    'store' | 'all' | 'archived' | 'currentDigest' | 'digest' | 'find' | 'list'
  >;
  /** Extra fields for sys/health. */
  health(): Readonly<Record<string, unknown>>;

  /** The name of the primary that this cluster has replaced, until that one follows it. */
  absentFormerPrimary(): string | undefined;

  enablePrimary(options: { readonly primaryClusterAddr: string | undefined }): Promise<Response>;
  /** Demotes this primary. Refusal 400 if `cluster` is the name or ID of another cluster. */
  demote(cluster?: string): Promise<Response>;
  /** Disables DR replication. With `force` it does so even if another cluster has replaced this one. */
  disable(options?: { readonly force: boolean }): Promise<Response>;
  secondaryToken(tx: Tx, options: SecondaryTokenOptions): Promise<Response>;
  revokeSecondary(options: { readonly id: string }): Promise<Response>;
  generatePublicKey(): Promise<Response>;
  enableSecondary(options: ConnectOptions): Promise<Response>;
  promote(options: DirectPromotion): Promise<Response>;
  updatePrimary(options: UpdatePrimaryOptions): Promise<Response>;
  examineNode(membership: Membership): Promise<NodeFindings>;
  doctor(mode: ReplicationKind, options: DoctorOptions): Promise<Response>;
  /** Restarts replication: closes every connection and starts the current role again. */
  recover(): Promise<Response>;
  /** Ends the state of a copy. Returns whether this cluster was one. */
  replaceOriginal(): Promise<boolean>;
  reindex(force: boolean): Promise<Response>;
  merkleCheck(): Promise<Response>;

  /** Returns the stored role entries that a snapshot includes. Refusal 503 during the initial sync. */
  ownEntries(): Promise<readonly Entry[]>;
  /** Restores this cluster from a snapshot. Nothing changes until the whole file has been read and verified. */
  restore(options: RestoreOptions): Promise<Restored>;
  /** Replaces this cluster's data with data that was converted from a Vault or OpenBao snapshot. */
  restoreConverted(options: ConvertedOptions): Promise<void>;

  /**
   * Authorizes a DR operation. Accepts the stored operation token, or a batch token whose policies grant the operation on `path`
   * (by default `update` without sudo). A fenced cluster accepts any of its tokens by the same rule. A CIDR-bound token is valid
   * only from an address in its ranges. Refusal 400 without a token, 403 for an unauthorized one.
   */
  authorizeDrOperation(
    token: string | undefined,
    path: string,
    body: Readonly<Record<string, unknown>>,
    asked?: Omit<DrRequest, 'token' | 'path' | 'body'>,
  ): Promise<Caller | 'operation-token'>;
  /** Whether a hardened listener shows the status to this token. The node must be unsealed. */
  mayReadStatus(caller: StatusCaller): Promise<boolean>;
  /** Stranded sets that this cluster keeps (R14), and the changes in one of them: keys, never values. */
  strandedSets(): Promise<readonly StrandedSet[]>;
  strandedChanges(id: string, from: number, limit: number): Promise<readonly StrandedChange[] | undefined>;
  /**
   * Returns a page of the changes in a stranded set, with the plaintext of the `wanted` keys, and of the additional saved entries
   * if the set is incomplete. `records` is undefined for an unknown set.
   */
  exportStranded(
    id: string,
    page: { readonly from: number; readonly limit: number },
    wanted: (key: string) => boolean,
  ): Promise<{ readonly records: readonly StrandedRecord[] | undefined; readonly next: number | undefined }>;
  /** Lists the stranded sets of this cluster and of its connected secondaries. */
  surveyStranded(quarantinedId?: string): Promise<StrandedSurvey>;
  /** A cheap way to tell when to survey again: the text changes whenever there may be a new set. */
  strandedNews(): Promise<string>;
  /** Permanently deletes a stranded set. Returns whether it existed. */
  dropStranded(id: string): Promise<boolean>;
  /** Stores a new operation token (hash only), replacing the last. */
  storeOperationToken(token: string): Promise<void>;
  deleteOperationToken(): Promise<void>;
}

/** The lifecycle of replication on a node: it starts at unseal and stops at seal. */
export interface ReplicationLifecycle {
  /**
   * Starts the stored role. `continues` means that another node of this cluster was active until just now, so the startup check
   * is skipped.
   */
  start(options?: { readonly continues: boolean }): Promise<void>;
  /** On a standby node: loads the cluster's role without starting it. */
  observe(): Promise<void>;
  stop(): Promise<void>;
}
