/**
 * The leader lease: of the nodes that share a storage, only its holder tries to write. The fencing token in every commit
 * (storage/engine/engine.ts) is what stops any other node from writing.
 */
import type { Echo, Member, NodeInfo } from '../../model/ha/nodes.ts';

export interface Lease {
  /**
   * The time, on this node's monotonic clock, until which no other node can hold the lease. It is counted from before the request
   * that won or renewed it was sent.
   */
  until(): number;
  /** Renews the lease. False if another node holds it, or the storage did not respond in time. */
  renew(): Promise<boolean>;
  /** Lets another node take it at once. Idempotent. */
  release(): Promise<void>;
}

/** The latest renewal of a lease that has not expired. */
export type Renewal = { readonly holder: NodeInfo; readonly ageMs: number; readonly leftMs: number };

export interface Leaser {
  /** Tries once to acquire the lease. Undefined while another node holds it. */
  acquire(info: NodeInfo): Promise<Lease | undefined>;
  /** The holder according to the storage. */
  holder(): Promise<NodeInfo | undefined>;
  /** Sends a heartbeat. Standbys send them too. */
  echo(info: Echo): Promise<void>;
  members(): Promise<readonly Member[]>;
  /** Present if the holder renews the lease with the other nodes, which then need not poll. */
  lastRenewal?(): Renewal | undefined;
  /** Sets the one listener that is notified of each such renewal, and of the release. */
  watch?(listener: () => void): void;
}
