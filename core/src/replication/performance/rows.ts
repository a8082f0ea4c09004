/**
 * The stored state of performance replication (docs/formats/performance-replication.md). The role is below `local/`, so a
 * promoted DR secondary takes it over. Epochs and filters are below `shared/`, so a promoted performance secondary has them. A
 * `PrimaryLink` (link) is the address and credentials for dialling a primary.
 */

import { toHex } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { isFarFuture } from '../../base/steady-clock.ts';
import type { PathsFilter } from '../../model/mounts/paths-filter.ts';
import { getFrozenJson, getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { PROGRESS_KEY } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Position } from '../../storage/ledger/ledger.ts';
import type { Certificates } from '../link/enroll/certificates.ts';
import { type EnrolledSecondary, SecondaryRegistry } from '../link/enroll/registry.ts';
import type { Enrolment } from '../link/enroll/resolve.ts';
import type { PrimaryLink } from '../link/primary-link.ts';

/** The rows that describe a cluster's membership in the replication set. A restore leaves them unchanged. */
export const ROWS_PREFIX = 'local/replication/performance/';
export const ROLE_KEY = `${ROWS_PREFIX}role`;
const APPLIED_FILTER_KEY = `${ROWS_PREFIX}filter`;
const FORMER_FILTER_KEY = `${ROWS_PREFIX}former-filter`;
/** Stored apart from the role, because the ledger of a joining cluster accepts only `own/` entries. */
const BOOTSTRAP_KEY = 'own/replication/performance/bootstrap';
export const EPOCHS_KEY = 'shared/core/performance/epochs';
export const SECONDARIES_PREFIX = 'local/replication/performance/secondaries/';

export const ENROLMENT: Enrolment = {
  mac: 'setMac',
  mode: 'performance',
  keyPairKey: 'own/replication/performance/public-key',
};

/** `usedBy` is the secondary's `memberId`. */
export type KnownSecondary = EnrolledSecondary & {
  /** The epoch of its own WAL since its last DR failover. A cluster with an older one was replaced. */
  readonly walEpoch?: SetEpoch;
};

export const SECONDARIES: SecondaryRegistry<KnownSecondary> = new SecondaryRegistry(SECONDARIES_PREFIX);

export const FORMER_SECONDARIES_PREFIX = 'local/replication/performance/former-secondaries/';
/** The secondaries that this cluster had when it stopped being the primary. They get no data, and may still announce a promotion. */
export const FORMER_SECONDARIES: SecondaryRegistry<EnrolledSecondary> = new SecondaryRegistry(
  FORMER_SECONDARIES_PREFIX,
);

/** A position in a WAL, without its hash. */
export type WalPoint = Pick<Position, 'epoch' | 'index'>;

type Membership = {
  readonly setId: string;
  /** Identifies a cluster together with its DR secondaries, whose cluster IDs differ. */
  readonly memberId: string;
};

export type PrimaryRow = Membership &
  Certificates & {
    readonly mode: 'primary';
    /** `primary_cluster_addr`. It leads to one cluster, so a promoted DR secondary does not advertise it. */
    readonly configured: { readonly address: string; readonly clusterId: string };
    /** After a promotion: the link to the former primary. */
    readonly formerly?: PrimaryLink | undefined;
  };

/** The role row of a performance secondary. Without a link it is idle: demoted, fenced, or told to forget its primary. */
export type SecondaryRow = Membership & {
  readonly mode: 'secondary';
  readonly link: PrimaryLink | undefined;
  /** It has no link because it is a copy of another cluster of the set. */
  readonly isCopy?: true | undefined;
  /** The link that `update-primary` told it to forget. If this cluster is promoted, it announces that at this address. */
  readonly forgotten?: PrimaryLink | undefined;
  /** The certificates of a former primary, until it follows another. It keeps serving its cluster port. */
  readonly former?: Certificates | undefined;
  /** The link to the primary that this cluster once replaced, if that one has not rejoined. */
  readonly formerly?: PrimaryLink | undefined;
};
export type BootstrapRow = Membership & { readonly mode: 'bootstrapping'; readonly link: PrimaryLink };
export type RoleRow = { readonly mode: 'disabled' } | PrimaryRow | SecondaryRow | BootstrapRow;

export const DISABLED: RoleRow = { mode: 'disabled' };

/** How far a secondary has followed its primary. It is stored in the same commit as the entries. */
export type SecondaryProgress = {
  /** The position in the primary's WAL. Undefined before the first entry. */
  readonly position?: Position | undefined;
  /** The epoch of that primary. */
  readonly epoch?: SetEpoch | undefined;
  /** The primary's `last_performance_wal` at that position. */
  readonly lastShared: number;
  /** The shared data is a mixture that the primary never had. It must not be served. */
  readonly partial: boolean;
  /**
   * The primary's position when this cluster last staged writes (stored them aside) for a sync that has not finished. This
   * cluster follows no older primary.
   */
  readonly staging?: { readonly epoch: SetEpoch; readonly position: Position } | undefined;
  /**
   * The hash of `position`, while the staged writes that lead to it are being applied. It is a hash and not a flag, because an
   * older release would keep the field while it advances.
   */
  readonly applying?: string | undefined;
  /** Every write that the primary made before this Unix time in ms is here. */
  readonly completeAt?: number | undefined;
  /** On a former primary: its own WAL has no shared write after this. */
  readonly stoppedAt?: WalPoint | undefined;
  /**
   * The WAL epoch and last forced Raft recovery of this cluster (`timelineOf`) when its Merkle root last matched; '' after
   * `breakTimeline`.
   */
  readonly timeline?: string | undefined;
  /** The IDs of the other secondaries that its primaries have named. */
  readonly siblings?: readonly string[] | undefined;
};

export const NO_PROGRESS: SecondaryProgress = { lastShared: 0, partial: false };

/** The term of one performance primary, and of the DR secondaries that take its place. */
export type SetEpoch = {
  readonly counter: number;
  /** 128 random bits in hex. It orders two promotions with one counter. */
  readonly id: string;
};

export type StoredEpoch = SetEpoch & {
  readonly memberId: string;
  readonly time: number;
  /** The last position in the former primary's WAL that this epoch's primary had received when it was promoted. */
  readonly from?: Position | undefined;
  /** Set if it had every shared write of the former primary. Releases up to 0.4.0 do not record this. */
  readonly isLossless?: true;
};

export const NO_EPOCH: SetEpoch = { counter: 0, id: '' };

export async function loadRole(tx: ReadTx): Promise<RoleRow> {
  return (await getJson<RoleRow>(tx, BOOTSTRAP_KEY)) ?? (await getJson<RoleRow>(tx, ROLE_KEY)) ?? DISABLED;
}

export function storeRole(tx: Tx, row: RoleRow): void {
  if (row.mode === 'bootstrapping') putJson(tx, BOOTSTRAP_KEY, row);
  else if (row.mode === 'disabled') for (const key of [BOOTSTRAP_KEY, ROLE_KEY]) tx.delete(key);
  else putJson(tx, ROLE_KEY, row);
}

export async function loadProgress(tx: ReadTx): Promise<SecondaryProgress> {
  return (await getJson<SecondaryProgress>(tx, PROGRESS_KEY)) ?? NO_PROGRESS;
}

export function storeProgress(tx: Tx, progress: SecondaryProgress | undefined): void {
  if (progress === undefined) tx.delete(PROGRESS_KEY);
  else putJson(tx, PROGRESS_KEY, progress);
}

/**
 * Records that this cluster may have missed changes of paths filters. Until it has followed a primary again, its report of its
 * filter is not trusted.
 */
export async function breakTimeline(tx: Tx): Promise<void> {
  storeProgress(tx, { ...(await loadProgress(tx)), timeline: '' });
}

/** Loads the filter that this secondary last received. It arrives ahead of its shared entry. */
export function loadAppliedFilter(tx: ReadTx): Promise<PathsFilter | undefined> {
  return getFrozenJson<PathsFilter>(tx, APPLIED_FILTER_KEY);
}

export function storeAppliedFilter(tx: Tx, filter: PathsFilter | undefined): void {
  if (filter === undefined) tx.delete(APPLIED_FILTER_KEY);
  else putJson(tx, APPLIED_FILTER_KEY, filter);
}

/**
 * Keeps the filter of a secondary that leaves its replication set. It may be the only copy, and is reported if the secondary is
 * enabled again.
 */
export async function retireAppliedFilter(tx: Tx, setId: string): Promise<void> {
  const filter = await loadAppliedFilter(tx);
  if (filter !== undefined) putJson(tx, FORMER_FILTER_KEY, { setId, filter });
  storeAppliedFilter(tx, undefined);
}

export async function loadFormerFilter(tx: ReadTx, setId: string): Promise<PathsFilter | undefined> {
  const former = await getJson<{ readonly setId: string; readonly filter: PathsFilter }>(
    tx,
    FORMER_FILTER_KEY,
  );
  return former?.setId === setId ? former.filter : undefined;
}

/** The maximum age of the shared data in ms; undefined when that is unknown. */
export function stalenessOf({ completeAt }: SecondaryProgress, now: number): number | undefined {
  return completeAt === undefined || isFarFuture(completeAt, now)
    ? undefined
    : Math.max(0, Math.round(now - completeAt));
}

/** Oldest first. */
export async function loadEpochs(tx: ReadTx): Promise<readonly StoredEpoch[]> {
  return (await getFrozenJson<readonly StoredEpoch[]>(tx, EPOCHS_KEY)) ?? [];
}

export async function currentEpoch(tx: ReadTx): Promise<SetEpoch> {
  return (await loadEpochs(tx)).at(-1) ?? NO_EPOCH;
}

/** Appends an epoch to `before`. Its counter is also higher than `above`, that of an epoch known only from a peer. */
export function openEpoch(
  tx: Tx,
  env: Env,
  before: readonly StoredEpoch[],
  facts: Pick<StoredEpoch, 'memberId' | 'from' | 'isLossless'>,
  above = 0,
): void {
  const counter = Math.max(before.at(-1)?.counter ?? 0, above) + 1;
  const epoch = { counter, id: toHex(env.entropy.bytes(16)), time: env.clock.now(), ...facts };
  putJson(tx, EPOCHS_KEY, [...before, epoch]);
}

/** Compares two epochs: negative when `a` is older, 0 when they are the same. It also orders the epochs of a WAL. */
export function compareEpochs(a: SetEpoch, b: SetEpoch): number {
  return a.counter - b.counter || Number(a.id > b.id) - Number(a.id < b.id);
}
