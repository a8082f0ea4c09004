/**
 * A snapshot of what a secondary knows about its connection and its primary, for status, health and the next promotion. The head
 * is the position of the newest WAL entry, and the contact is the last known state of the primary, which is also stored. The role
 * row is this cluster's stored role.
 */

import type { Clock } from '../../../base/env.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import type { LinkLoad } from '../../link/frames/bulk-lane.ts';
import type { Abilities } from '../../link/program.ts';
import type { SyncProgress } from '../../sync/progress.ts';
import type { SealReport } from '../protocol/seal-report.ts';
import { CONTACT_KEY, type Contact, isOtherPrimary, type RoleRow } from '../rows.ts';
import type { SourceView } from '../source/follower.ts';

/** Vault's state machine of a secondary. */
export type SecondaryState = 'stream-wals' | 'merkle-diff' | 'merkle-sync' | 'idle';
/** gRPC's channel states, which Vault shows. */
export type ConnectionState = 'idle' | 'connecting' | 'ready' | 'transient_failure' | 'shutdown';

/** The latest moment at which the secondary held everything the primary had, by the primary's clock and by ours. */
export type Freshness = { readonly primaryTime: number; readonly monotonic: number };

export type SecondaryView = {
  readonly state: SecondaryState;
  readonly connection: ConnectionState;
  /** Defined while a sync runs. */
  readonly progress: Readonly<SyncProgress> | undefined;
  /** Why it is not streaming. Contains no secrets. */
  readonly error: string | undefined;
  /**
   * Set if the last connection attempt reached a running primary that refused this cluster. `busy` ends with its cause,
   * `rejected` and `revoked` last until it has a new token, and `replaced` means that the primary is fenced.
   */
  readonly refused: 'busy' | 'rejected' | 'revoked' | 'replaced' | undefined;
  /** The last connection ended because the differences do not fit the disks. */
  readonly lacksSpace?: boolean;
  /** When the latest stream started, Unix time in ms. */
  readonly streamStarted: number | undefined;
  readonly contact: Contact | undefined;
  /** When the primary last announced its head; undefined when it has not since this process started. */
  readonly heardMonotonic: number | undefined;
  readonly fresh: Freshness | undefined;
  readonly roundTripMs: number;
  /** The link load as of the last pong. */
  readonly load?: LinkLoad | undefined;
  /** The digest of the primary's signed reports as of the last pong. Undefined if it has none. */
  readonly primaryReports?: string | undefined;
  readonly clockSkewMs: number;
  readonly primaryClusterId: string | undefined;
  readonly primaryClusterName: string | undefined;
  readonly primaryAbilities: Abilities | undefined;
  readonly primaryApiLevel: string | undefined;
  readonly primarySeal: SealReport | undefined;
  /** The last index that was streamed, applied or not; 0 before the first stream. */
  readonly lastRemoteWal: number;
  /** Bytes received over the latest connection. */
  readonly bytesReceived: number;
  /** Syncs started since this process started. A healthy pair needs at most one. */
  readonly syncs: number;
  /** The ID of the primary's root key, while this cluster's seal cannot wrap it. */
  readonly awaitedRootKey?: string | undefined;
  /** Only on a warm standby. Its source has no WAL, so the head of `contact` is empty. */
  readonly source?: SourceView;
};

/** The view of a cluster that has not tried to connect to a primary. */
export function newSecondaryView(): SecondaryView {
  return {
    state: 'idle',
    connection: 'idle',
    progress: undefined,
    error: undefined,
    refused: undefined,
    streamStarted: undefined,
    contact: undefined,
    heardMonotonic: undefined,
    fresh: undefined,
    roundTripMs: 0,
    clockSkewMs: 0,
    primaryClusterId: undefined,
    primaryClusterName: undefined,
    primaryAbilities: undefined,
    primaryApiLevel: undefined,
    primarySeal: undefined,
    lastRemoteWal: 0,
    bytesReceived: 0,
    syncs: 0,
  };
}

/** The view of a secondary that has stopped, and its role row at that time. */
export type LastView = { readonly row: RoleRow; readonly view: SecondaryView };

/** Loads a secondary's view after a restart. The stored times are by this cluster's own wall clock. */
export async function loadView(store: Store, clock: Clock): Promise<SecondaryView> {
  const contact = await store.read((tx) => getJson<Contact>(tx, CONTACT_KEY));
  if (contact?.complete === undefined) return { ...newSecondaryView(), contact };
  const ageMs = Math.max(0, clock.now() - contact.complete);
  const fresh = { primaryTime: contact.complete, monotonic: clock.monotonic() - ageMs };
  return { ...newSecondaryView(), contact, fresh };
}

/** Returns the part of `last` that is still valid when the role row is `row`. */
export function retainedView(last: LastView | undefined, row: RoleRow): SecondaryView {
  if (last?.row.mode !== 'secondary' || row.mode !== 'secondary') return newSecondaryView();
  if (!isOtherPrimary(last.row.link, row.link)) return last.view;
  return {
    ...last.view,
    contact: undefined,
    fresh: undefined,
    heardMonotonic: undefined,
    primaryClusterId: undefined,
    primaryClusterName: undefined,
    primarySeal: undefined,
  };
}

/**
 * Whether the current contact must be stored in place of the `saved` one. While the primary is idle only the times change, and
 * saving them may wait for `idleMs`. After a crash the data then looks up to that much older than it is, and never newer.
 */
export function isSaveDue(
  { contact, state }: SecondaryView,
  saved: Contact | undefined,
  idleMs: number,
): boolean {
  if (contact === undefined || contact === saved) return false;
  if (state !== 'stream-wals' || saved?.complete === undefined || contact.head.hash !== saved.head.hash)
    return true;
  if (contact.durability?.since !== saved.durability?.since) return true;
  return contact.time < saved.time || contact.time - saved.complete >= idleMs;
}

/** Whether a primary that serves has refused the last connection. */
export function isRefusedByPrimary({ refused }: SecondaryView): boolean {
  return refused !== undefined && refused !== 'replaced';
}
