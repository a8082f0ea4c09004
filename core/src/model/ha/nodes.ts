/** The information that the nodes of an HA cluster exchange. */
import type { NodeAccess } from '@holdfast/api/backup';
import type { BinaryProblem } from '../../base/plugins.ts';
import type { FitnessQuery, FitnessReport } from './fitness.ts';

/** What a node advertises to the other nodes. */
export type NodeInfo = {
  readonly id: string;
  readonly hostname: string;
  readonly apiAddress: string;
  readonly clusterAddress: string;
  readonly version: string;
};

/** Whether a node finds the backup files, by the ID of their destination (`backup/node-access.ts`). */
export type BackupAccess = Readonly<Record<string, NodeAccess['access']>>;

/** Whether a node has a usable binary for an external plugin. */
export type BinaryState = 'ok' | 'unconfigured' | BinaryProblem['kind'];

/**
 * A node's report on its plugin binaries. `catalog` is the hash of the plugin catalog, and `states` has one item for each of its
 * entries. Heartbeats may be stored unencrypted, so the report has no names.
 */
export type BinaryReport = {
  readonly catalog: string;
  readonly states: readonly BinaryState[];
  /** Positions of the entries whose trial start failed. Their state is `not-executable`, which earlier releases know. */
  readonly unstarted?: readonly number[];
};

/** A node's heartbeat. Nodes of earlier versions report neither `sealed` nor the `features` that they support. */
export type Echo = NodeInfo & {
  readonly sealed?: boolean;
  readonly features?: readonly string[];
  /** From an unsealed node: a request for the next root key (`cluster/election/key-handover.ts`). */
  readonly keyTicket?: string;
  readonly backups?: BackupAccess;
  readonly plugins?: BinaryReport;
  /** The results of the node's self-tests, and the active node's request to run them (`cluster/election/candidacy.ts`). */
  readonly fitness?: FitnessReport;
  readonly fitnessQuery?: FitnessQuery;
  readonly servesReads?: true;
  /**
   * From a performance standby node: a request for permission to serve reads, with its process ID and the time on its monotonic
   * clock (`cluster/election/read-grants.ts`).
   */
  readonly readsAsked?: { readonly id: string; readonly time: number };
  /** From the active node: until when each performance standby node may serve, by that node's clock. */
  readonly readsGranted?: Readonly<Record<string, number>>;
  /** From a standby node that is about to be sealed: a random ID (`cluster/election/seal-notices.ts`). */
  readonly sealAnnounced?: string;
  /** From the active node: the announced seals for which it has disarmed automatic failover. */
  readonly sealsConfirmed?: readonly string[];
};

/** A node of the cluster: its last heartbeat, how long ago that was, and whether the node is active. */
export type Member = Echo & {
  readonly active: boolean;
  readonly lastEchoAgoMs: number;
};
