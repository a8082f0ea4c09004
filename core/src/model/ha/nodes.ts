/** What the nodes of an HA cluster tell each other. */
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

/** How far a node is with its copy of the rows of 0.2.0 (`raft/upgrade`). `detail` is for operators. */
export type ConversionReport = {
  readonly state: 'copying' | 'ready' | 'blocked' | 'damaged';
  readonly detail: string;
};

/** Whether a node finds the backup files, by the ID of their destination (`backup/node-access.ts`). */
export type BackupAccess = Readonly<Record<string, NodeAccess['access']>>;

export type BinaryState = 'ok' | 'unconfigured' | BinaryProblem['kind'];

/** One state for each entry of the plugin catalog with that hash. Heartbeats may be stored unencrypted, so it has no names. */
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
  readonly conversion?: ConversionReport;
  /** Of an unsealed node: asks for the next root key (`cluster/election/key-handover.ts`). */
  readonly keyTicket?: string;
  readonly backups?: BackupAccess;
  readonly plugins?: BinaryReport;
  /** `cluster/election/candidacy.ts`. Only the active node sends a query. */
  readonly fitness?: FitnessReport;
  readonly fitnessQuery?: FitnessQuery;
  readonly servesReads?: true;
  /** Of a performance standby: its process, and the time on its monotonic clock (`cluster/election/read-grants.ts`). */
  readonly readsAsked?: { readonly id: string; readonly time: number };
  /** Of the active node: until when each of them may serve, on its own clock. */
  readonly readsGranted?: Readonly<Record<string, number>>;
  /** Of a standby that is about to be sealed: a random ID (`cluster/election/seal-notices.ts`). */
  readonly sealAnnounced?: string;
  /** Of the active node: those for which it has disarmed automatic failover. */
  readonly sealsConfirmed?: readonly string[];
};

export type Member = Echo & {
  readonly active: boolean;
  readonly lastEchoAgoMs: number;
};
