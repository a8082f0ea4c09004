/** The dependencies of performance replication on the node and on DR. */

import type { TreeStatus } from '@holdfast/api/dr-status';
import type { DrainThenStop } from '../../model/ha/drain.ts';
import type { RaftCluster } from '../../model/ha/raft.ts';
import type { Json } from '../../model/logical/request.ts';
import type { MountEntry, MountId } from '../../model/mounts/mount.ts';
import type { MountSet } from '../../model/mounts/mount-set.ts';
import type { MountOwner } from '../../model/tokens/owner.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { DrProtection } from '../dr/protection.ts';
import type { Identity } from '../link/identity.ts';
import type { SkeletonDeps } from '../skeleton/deps.ts';

/** A call from a secondary to its primary. */
export type PeerCall = {
  readonly name: string;
  readonly body: Json;
  readonly secondaryId: string;
  /** The mounts that this secondary may see. */
  readonly mounts: MountSet;
};

/** Callbacks into the request kernel, which owns mounts and leases. They are absent where replication runs without one. */
export type PerformanceHooks = {
  /** Writes what a new secondary does not get from its primary, such as the cubbyhole mount. May be retried. */
  prepareSecondary(tx: Tx): Promise<void>;
  /**
   * Revokes the leases and tokens below a mount's path: `leasesMax` within `tx`, the rest afterwards. Returns false if there are
   * none. `moved` is the mount, if it still exists.
   */
  revokePrefix(
    tx: Tx,
    prefix: string,
    owner: MountOwner,
    leasesMax: number,
    moved?: MountEntry,
  ): Promise<boolean>;
  /** Ends the instance of a shared mount that was disabled or filtered. */
  mountRemoved(mount: MountId): void;
  /** Runs on the primary. A Refusal reaches the secondary unchanged. */
  serveCall(call: PeerCall): Promise<Json>;
};

/** Runs a role change under the command lock, unless `isDue` is false by then. */
export type ChangeRole = (reason: string, isDue: () => boolean, commit: () => Promise<void>) => Promise<void>;

export type NodeDeps = SkeletonDeps & {
  readonly performanceHooks?: PerformanceHooks;
  readonly raft?: Pick<RaftCluster, 'lastForcedRecovery' | 'nodesLackingSpace'> | undefined;
};

/** A cluster, and the state of its connection to its primary. Null means unknown. */
export type LinkedCluster = {
  readonly clusterName: string;
  readonly apiAddress: string;
  readonly connected: boolean | null;
  /** Whole seconds, so that a healthy link reports no changes. */
  readonly lagSeconds: number | null;
};

export type PerformanceDeps = NodeDeps & {
  /** This cluster's names and the cluster addresses of its nodes. */
  identity(setId: string): Identity;
  readonly dr: DrProtection;
  /** Lets calls to external systems finish before a role change. Absent where replication runs without a request kernel. */
  readonly drain?: DrainThenStop;
  /**
   * Guards the first use of a storage feature. `check` refuses while a node or DR secondary is too old for it.
   * `readersLack` lists the features that one of them does not support (`../version-gate.ts`).
   */
  readonly versionGate: {
    check(tx: ReadTx, feature: string): Promise<void>;
    readersLack(): readonly string[];
  };
  /** Adds an event to the replication history. Callers without a token may read `text`. */
  recordEvent(kind: string, level: 'info' | 'warn' | 'error', text: string): void;
  drSecondaries(): readonly LinkedCluster[];
  /** The status fields of this cluster's Merkle tree, which both kinds of replication share. */
  treeStatus(): Promise<TreeStatus>;
};
