/**
 * The rows that DR replication stores. All are under `own/`, so they are in no WAL entry and never leave this cluster. Only
 * role-store.ts writes the role row. A `Link` holds the addresses and credentials for connecting to a primary. A successor is a
 * cluster that was promoted in a primary's place. A copy is a cluster that was restored from a primary's snapshot on another
 * server, and that primary is its original.
 */

import type { Epoch, Head } from '../../storage/ledger/ledger.ts';
import type { Certificates } from '../link/enroll/certificates.ts';
import type { StoredCertificate, StoredKeyPair } from '../link/enroll/credentials.ts';
import type { PrimaryLink } from '../link/primary-link.ts';
import type { KnownSecondary } from './known-secondaries.ts';
import type { DurabilityMode } from './safety/settings.ts';
import type { Source, SourceEnd } from './source/rows.ts';
import type { FailoverSettings } from './witness/settings.ts';

export const ROLE_KEY = 'own/replication/dr/role';
export const PUBLIC_KEY_KEY = 'own/replication/dr/public-key';
export const PROMOTION_KEY = 'own/replication/dr/last-promotion';
export const CONTACT_KEY = 'own/replication/dr/contact';
export const CHECK_KEY = 'own/replication/dr/last-check';
export const UNVERIFIED_KEY = 'own/replication/dr/unverified-copy';
export const OPERATION_TOKEN_KEY = 'own/core/dr-operation-token';

/** How a DR secondary reaches its primary, and where it finds that primary's successor. */
export type Link = PrimaryLink & {
  /** `host:port` at which the other secondaries of that primary listen once they are promoted. */
  readonly successorsAt?: readonly string[] | undefined;
  /** That primary's epoch counter when `update-primary` checked the link. A promotion before the first contact must outrank it. */
  readonly epochCounter?: number | undefined;
};

/**
 * A certificate from a primary's CA, with which any successor can answer that primary's secondaries. No peer pins it, so it
 * authorizes nothing.
 */
export type SuccessorCertificate = Pick<PrimaryLink, 'authority' | 'identity'>;

/** A cluster as it identified itself, with the names and addresses that operators know it by. */
export type Peer = {
  readonly clusterId: string;
  /** Absent when it runs an earlier release. */
  readonly clusterName?: string | undefined;
  readonly apiAddress: string;
  readonly clusterAddresses: readonly string[];
};

/** The cluster that serves in place of this one. */
export type Successor = Peer & {
  /** Own wall clock when it was last heard from, ms since 1970. */
  readonly heard: number;
};

/** The cluster that was promoted, and its epoch. */
export type Succession = { readonly epoch: Epoch; readonly peer: Successor };

/** Why a primary is fenced. */
export type FencedState = {
  readonly time: number;
  /**
   * `epoch`: another cluster was promoted. `log`: a peer has WAL entries that this primary lacks. `restored`: it is a copy from a
   * snapshot, and the cluster that the snapshot was taken from still runs.
   */
  readonly reason: 'epoch' | 'log' | 'restored';
  readonly epoch: Epoch | undefined;
  /** Id of the cluster that reported it. */
  readonly from: string;
  /** Absent until the successor itself has called. */
  readonly successor?: Successor | undefined;
};

/**
 * The state that a demoted primary keeps until it follows another one. If it is promoted again, its former peers can still reach
 * it and report a newer epoch (R8).
 */
export type FormerPrimary = Certificates & {
  readonly secondaries: readonly KnownSecondary[];
  /** The epoch of its successor, when it has learned of one. */
  readonly successor: Epoch | undefined;
  /** The successor as it introduced itself; absent when it never did. */
  readonly successorPeer?: Successor | undefined;
  readonly copied?: boolean | undefined;
  readonly wasFenced?: true;
};

/**
 * While this is set, a primary writes without waiting for its secondaries, until they have caught up. An operator suspends the
 * write lease and synchronous mode; a promotion suspends only synchronous mode.
 */
export type Suspension = {
  readonly reason: 'operator' | 'promotion';
  readonly time: number;
  /** Request paths of the only mounts that it covers. */
  readonly mounts?: readonly string[];
};

/** A switchover, as the former primary stores it: every node of the cluster forwards alike, also after a restart. */
export type Handover = {
  /** The `primaryPin` of the link to the successor. */
  readonly to: string;
  /**
   * This cluster's wall clock, ms since 1970: at the demotion, or, once `followed` is set, at the first connection to the
   * promoted successor.
   */
  readonly time: number;
  readonly followed?: true;
  /** How long this cluster still passes load balancer health checks. */
  readonly overlapMs: number;
};

/** The stored DR role of this cluster. `bootstrapping` is a secondary during its initial sync. */
export type RoleRow =
  | { readonly mode: 'disabled' }
  | {
      readonly mode: 'primary';
      readonly setId: string;
      /** Given at enable or promote, or corrected since; '' when none. */
      readonly primaryClusterAddr: string;
      readonly authority: StoredCertificate;
      readonly server: StoredCertificate;
      readonly rotation?: Certificates['rotation'];
      readonly retired?: Certificates['retired'];
      readonly fence: FencedState | undefined;
      /** When a `demote` began that has not ended yet, ms since 1970. */
      readonly demoting?: number | undefined;
      readonly suspension?: Suspension | undefined;
      readonly autoFailover?: FailoverSettings | undefined;
      /** For the health checks of standby nodes: the active node has stopped serving reads. */
      readonly outOfService?: true | undefined;
      /** The link to the primary this cluster was promoted from, until that one follows it (R8). */
      readonly announceTo: Link | undefined;
      /** Its secondaries before its last demotion. They may report a newer epoch, and nothing else. */
      readonly formerSecondaries?: readonly KnownSecondary[];
      /** From a snapshot: the cluster it was taken from, until this copy has opened an epoch of its own. */
      readonly copyOf?: Peer | undefined;
      /** The link to the cluster that this one was a copy of, until that one follows it (R8). */
      readonly original?: Link | undefined;
      /** The link to its last primary. That primary's other secondaries know this cluster by it. */
      readonly formerly?: Link | undefined;
      /**
       * After an automatic failover: the certificates with which this primary answers the secondaries that it took over, even
       * those that missed earlier failovers.
       */
      readonly successorCertificates?: readonly SuccessorCertificate[];
      /**
       * The key pairs with which a successor proves itself to the other secondaries after an automatic failover: this primary's
       * own and those that it inherited, newest first (succession-key.ts). Snapshots omit them.
       */
      readonly successionKeys?: readonly StoredKeyPair[] | undefined;
      /** A snapshot was taken: a copy may serve somewhere, which no secondary knows of. */
      readonly copied?: boolean | undefined;
      /**
       * On a copy: the `host:port` at which the original's secondaries listen once they are promoted. The copy looks for a
       * successor there.
       */
      readonly successorsAt?: readonly string[] | undefined;
    }
  | {
      readonly mode: 'secondary';
      readonly setId: string;
      readonly link: Link | undefined;
      /** The link to a former primary that has not yet learned of this cluster's later epochs. The next promotion announces to it. */
      readonly announceTo?: Link | undefined;
      readonly formerPrimary?: FormerPrimary | undefined;
      /** Length of the write lease that it grants its primary, ms. */
      readonly grantsLeaseMs?: number | undefined;
      readonly autoFailover?: FailoverSettings | undefined;
      /** Another secondary of its primary was promoted, which this one does not follow yet. */
      readonly succession?: Succession | undefined;
      readonly handedOver?: Handover | undefined;
      /** The source of a warm standby, which has no link. */
      readonly source?: Source | undefined;
    }
  | {
      readonly mode: 'bootstrapping';
      readonly setId: string;
      readonly link: Link;
      readonly source?: undefined;
    }
  | {
      readonly mode: 'bootstrapping';
      readonly setId: string;
      readonly link: undefined;
      readonly source: Source;
    };

export type SecondaryRow = Extract<RoleRow, { mode: 'secondary' }>;
export type BootstrapRow = Extract<RoleRow, { mode: 'bootstrapping'; link: Link }>;
export type PrimaryRow = Extract<RoleRow, { mode: 'primary' }>;

export function sourceIn(row: RoleRow): Source | undefined {
  return 'source' in row ? row.source : undefined;
}

export function failoverIn(row: RoleRow): FailoverSettings | undefined {
  return 'autoFailover' in row ? row.autoFailover : undefined;
}

export function fenceIn(row: RoleRow): FencedState | undefined {
  return row.mode === 'primary' ? row.fence : undefined;
}

/**
 * Returns the primary to which a promotion of this secondary must be announced. `sealed` means that its current primary was
 * demoted. In that case an older primary that may still be writing comes first, and then the demoted one, which could be promoted
 * again.
 */
export function primaryToNotify(row: SecondaryRow, sealed: boolean): Link | undefined {
  return sealed ? (row.announceTo ?? row.link) : (row.link ?? row.announceTo);
}

/** Whether `next` leads to another cluster than `before`. What the old primary announced says nothing about that one. */
export function isOtherPrimary(before: Link | undefined, next: Link | undefined): boolean {
  return next !== undefined && next.primaryClusterId !== before?.primaryClusterId;
}

export const DISABLED: RoleRow = { mode: 'disabled' };

/** The mode that a primary reported for this secondary at `asOf`. Both times are by the primary's clock. */
export type ReportedMode = DurabilityMode & { readonly asOf: number };

/** A secondary's last known state of its primary, stored so that it survives a restart. */
export type Contact = {
  /** Wall clock of the last frame from the primary, ms since 1970. */
  readonly time: number;
  /** The last head that it announced. */
  readonly head: Head;
  /** The primary declared this head final, because it was demoted. */
  readonly sealed: boolean;
  /**
   * The latest known time at which this cluster had every write, by its own wall clock in ms since 1970. A frame's arrival time
   * is not enough, because it may have been in transit for long.
   */
  readonly complete?: number | undefined;
  /** The last time, by this cluster's wall clock, at which both sides had the same Merkle root at the same index. */
  readonly equal?: { readonly time: number; readonly index: number } | undefined;
  /** The release that it runs. */
  readonly software?: string | undefined;
  /** The `host:port` of the last contact. */
  readonly address?: string | undefined;
  readonly durability?: ReportedMode | undefined;
};

/** The record of this cluster's last promotion (R13). */
export type Promotion = {
  readonly time: number;
  readonly epoch: Epoch;
  readonly lastIndex: number;
  readonly lastHash: string;
  readonly root: string;
  /** ms between the last contact with the old primary and the promotion; undefined when there never was one. */
  readonly contactAgeMs: number | undefined;
  readonly announcedIndex: number | undefined;
  /** The old primary was demoted first, and this cluster has all its writes. */
  readonly planned: boolean;
  /** WAL entries that the old primary had announced and that this cluster lacks. */
  readonly knownLost: number;
  /** Only after an unplanned promotion. */
  readonly durability?: ReportedMode | undefined;
  readonly forced: boolean;
  /** This cluster had no WAL entry of its primary's epoch, so its WAL index may belong to a diverged history. */
  readonly lackedEpoch?: true;
  /** This cluster had been fenced, or knew of a promoted one that it did not follow. */
  readonly wasOutdated?: true;
  /** The old primary came back with its WAL. One that was wiped or rolled back cannot report what it had. */
  readonly formerReturned?: true;
  /** WAL entries that only the old primary had, by its own report; absent until it follows this cluster. */
  readonly strandedRecords?: number | undefined;
  /** How many of them it still keeps; 0 after its stranded sets were dropped. */
  readonly strandedKept?: number | undefined;
  /** This cluster was a warm standby. */
  readonly source?: SourceEnd;
};

/** How many announced WAL entries a promotion lost. Undefined when that is unknown. */
export function knownLost(promotion: Promotion): number | undefined {
  const { announcedIndex, forced, lackedEpoch, knownLost: lost } = promotion;
  return announcedIndex === undefined || forced || (lackedEpoch && lost === 0) ? undefined : lost;
}
