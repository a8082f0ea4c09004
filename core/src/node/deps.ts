/** The dependencies of a `Vault`: the server components that `vault.ts` builds on top of one ledger (the node's storage and WAL). */

import type { BackupEdge } from '../backup/deps.ts';
import type { Env } from '../base/env.ts';
import type { Outside } from '../base/outside.ts';
import type { AuditDevice, OpenDevice } from '../model/audit/device.ts';
import type { AuditBrokerDeps, MustLog } from '../model/audit/devices.ts';
import type { AutopilotControl, AutopilotDeps } from '../model/ha/autopilot.ts';
import type { RaftCluster } from '../model/ha/raft.ts';
import type { RaftLifecycle } from '../model/ha/raft-lifecycle.ts';
import type { ReplicationDeps } from '../replication/replication.ts';
import type { Core, CoreConfig, Loggers } from '../requests/kernel/core.ts';
import type { HandlerSource } from '../requests/kernel/routing/handler-table.ts';
import type { RequestWorkers } from '../requests/serving/request-workers.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import type { QuorumSubmissions } from '../storage/seal/key-proofs.ts';
import type { SealDeps } from '../storage/seal/seal.ts';
import type { HaMode } from './ha-mode.ts';

export type VaultDeps = SealDeps & {
  readonly env: Env;
  readonly ledger: Ledger;
  readonly config: CoreConfig;
  readonly network: ReplicationDeps['network'];
  readonly unwrapAtPrimary: ReplicationDeps['unwrapAtPrimary'];
  /** The network prober for the doctor. Absent where there is no real network. */
  readonly prober?: NonNullable<ReplicationDeps['prober']>;
  readonly nodeFacts?: ReplicationDeps['nodeFacts'];
  readonly witness?: ReplicationDeps['witness'];
  readonly outside: Outside;
  /** The request handlers. If this is a function, it is called at the first request that is not a health probe, or at the unseal. */
  readonly handlers: HandlerSource;
  readonly openAuditDevice: OpenDevice;
  readonly loadRegex?: AuditBrokerDeps['loadRegex'];
  /** For the readiness checks of a DR secondary's host. Absent where there is no real host. */
  readonly hostFacts?: NonNullable<ReplicationDeps['hostFacts']>;
  readonly openLocalRecord: (() => Promise<AuditDevice>) | undefined;
  /** Host operations for backups and drills. Absent where the server runs none, as in a drill's own copy. */
  readonly backupEdge?: BackupEdge;
  /** Runs the operator's hooks on the host. Absent in the isolated copy of a drill or restore test, which runs none. */
  readonly hookEdge?: ReplicationDeps['hookEdge'];
  /** Whether this is the isolated copy of a drill or restore test, which does not affect the fitness of its node. */
  readonly isCopy?: boolean;
  readonly divertAuditTo?: AuditBrokerDeps['divertTo'];
  readonly mustLog?: MustLog;
  /** Absent where log levels cannot be changed. */
  readonly loggers?: Loggers;
  readonly metrics: Core['metrics'];
  readonly hostInfo: Core['hostInfo'];
  /** Absent where one thread serves all requests. */
  readonly workers?: RequestWorkers | undefined;
  /** Absent on a single node. */
  readonly ha?: HaMode;
  /** Present on a member of a Raft cluster. */
  readonly raft?: RaftCluster;
  readonly createAutopilot?: (deps: AutopilotDeps) => AutopilotControl;
  /** Present on every server with Raft storage, lone or not. */
  readonly raftLifecycle?: RaftLifecycle;
  /** Shared by the successive vaults of one process, so that they know when a quorum of unseal keys was last seen. */
  readonly keyProofs?: QuorumSubmissions;
  /** Why an uninitialized Raft node cannot join its cluster. */
  readonly joinProblem?: () => string | undefined;
};

export const NO_LOGGERS: Loggers = {
  levels: () => ({}),
  setLevel: () => undefined,
  setLevelOf: () => false,
  watch: () => () => undefined,
};
