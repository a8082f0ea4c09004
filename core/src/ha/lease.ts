/**
 * The leader lease: of the nodes that share a storage, only its holder tries to write. The fencing token in every commit
 * (storage/engine.ts) is what stops any other node from writing.
 */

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

/** A node's heartbeat. Nodes of earlier versions report neither `sealed` nor the `features` that they support. */
export type Echo = NodeInfo & {
  readonly sealed?: boolean;
  readonly features?: readonly string[];
  readonly conversion?: ConversionReport;
  readonly servesReads?: true;
  /** Of a performance standby: its process, and the time on its monotonic clock (`cluster/read-grants.ts`). */
  readonly readsAsked?: { readonly id: string; readonly time: number };
  /** Of the active node: until when each of them may serve, on its own clock. */
  readonly readsGranted?: Readonly<Record<string, number>>;
};

export type Member = Echo & {
  readonly active: boolean;
  readonly lastEchoAgoMs: number;
};

export interface Lease {
  /**
   * On this node's monotonic clock: until then no other node can hold it. Counted from before the request that won or
   * renewed it was sent.
   */
  until(): number;
  /** False if another node holds it, or the storage did not answer in time. */
  renew(): Promise<boolean>;
  /** Lets another node take it at once. Idempotent. */
  release(): Promise<void>;
}

/** The latest renewal of a lease that has not expired. */
export type Renewal = { readonly holder: NodeInfo; readonly ageMs: number; readonly leftMs: number };

export interface Leaser {
  /** One attempt. Undefined while another node holds it. */
  acquire(info: NodeInfo): Promise<Lease | undefined>;
  /** The holder according to the storage. */
  holder(): Promise<NodeInfo | undefined>;
  /** Sends a heartbeat. Standbys send them too. */
  echo(info: Echo): Promise<void>;
  members(): Promise<readonly Member[]>;
  /** Where the holder renews the lease with the other nodes, which then need not poll. */
  lastRenewal?(): Renewal | undefined;
  /** Sets the one listener that is told of each such renewal, and of the release. */
  watch?(listener: () => void): void;
}
