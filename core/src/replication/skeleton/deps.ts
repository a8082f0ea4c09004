/** What DR and performance replication both need from the node. */
import type { Env } from '../../base/env.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { UnwrapAtPrimary } from '../link/enroll/unwrap.ts';
import type { ReplicationNetwork } from '../link/network.ts';
import type { OwnSeal } from './own-seal.ts';

export type ReplicationConfig = {
  readonly apiAddress: string;
  /** `https://host:8201`, '' when the node has none. */
  readonly clusterAddress: string;
  /** `site_addr`, which other clusters get in place of the nodes' cluster addresses. */
  readonly siteAddress?: string | undefined;
  readonly version: string;
  /** The version with its commit: `0.2.0+1a2b3c4d`. */
  readonly build?: string;
  /** The Vault version that clients see. */
  readonly apiLevel?: string;
  /** Bytes per second that a sync may fetch; 0 or absent is unlimited. */
  readonly syncBytesPerSecond?: number;
  /** The limit on the WAL that is retained for secondaries, in bytes. */
  readonly logRetainedBytesMax?: number;
  /** The server's maximum lease TTL. It limits the grace period that tokens get after a failover. */
  readonly maxLeaseTtlMs?: number;
};

export type SkeletonDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly network: ReplicationNetwork;
  readonly unwrapAtPrimary: UnwrapAtPrimary;
  readonly config: ReplicationConfig;
  /** Absent where replication runs without a node. It then behaves as under a Shamir seal. */
  readonly seal?: OwnSeal;
  /** Holds new requests and stops the node's jobs, runs `change`, then starts the jobs of the new role and admits requests again. */
  readonly changeRole: <T>(reason: string, change: () => Promise<T>) => Promise<T>;
};
