/**
 * What a restore leaves for its report. A note has only a key and no value, because the data of another cluster is restored while
 * sealed. Stranded sets are in no snapshot, so a snapshot notes that there were some.
 */
import { EMPTY } from '../../base/bytes.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Head } from '../../storage/ledger/ledger.ts';
import { walEntries } from '../skeleton/words.ts';

/** Who has asked for a restore, and for which data. Only `holder`, the display name of the token, needs a token to read. */
export type RestoreOrder = {
  readonly orderedBy: string;
  readonly holder: string | undefined;
  /** Absent for an uploaded snapshot. */
  readonly point?: string;
};

export type UnreportedRestore = {
  /** `foreign` is a restore of another cluster's data, and `conversion` that of Vault's or OpenBao's. */
  readonly kind: 'in-place' | 'foreign' | 'conversion';
  readonly order?: RestoreOrder | undefined;
  /** The data is another cluster's, and this one does not replace it. */
  readonly isCopy?: boolean;
  readonly time: number;
  /** The last WAL entry of the restored data. */
  readonly head: Pick<Head, 'index' | 'time' | 'root'>;
  /** In place: the WAL index of the data that was replaced. */
  readonly replacedIndex?: number;
  /** In place: the ID of the stranded set with the writes that were undone. */
  readonly stranded?: string | undefined;
  /** In place: the later revocations were undone too. */
  readonly revivesCredentials?: boolean | undefined;
  /** In place: a stranded set or a part of the WAL could not be read, so its revocations were not kept. */
  readonly hasUnread?: boolean | undefined;
  /** For another cluster's data: what `unresolvedIn` found in the snapshot. */
  readonly unresolved?: number | undefined;
};

export const UNREPORTED_PREFIX = 'own/replication/unreported/';
const UNRESOLVED_PREFIX = 'own/replication/unresolved/';
const HOLDER_LENGTH_MAX = 256;

export function unreportedNote({ head: { index, time, root }, order, ...facts }: UnreportedRestore): Entry {
  const bounded = order && { ...order, holder: order.holder?.slice(0, HOLDER_LENGTH_MAX) };
  const restore: UnreportedRestore = { ...facts, order: bounded, head: { index, time, root } };
  return { key: UNREPORTED_PREFIX + JSON.stringify(restore), value: EMPTY };
}

export function unreportedRestoreOf(key: string): UnreportedRestore {
  return JSON.parse(key.slice(UNREPORTED_PREFIX.length));
}

/** Notes in a snapshot that lost writes await a decision. `records` is their number, or 0 if that is unknown. */
export function unresolvedNote(records: number): Entry {
  return { key: UNRESOLVED_PREFIX + records, value: EMPTY };
}

/** The number in the snapshot's `unresolvedNote`; undefined if it has none. */
export function unresolvedIn(own: readonly Entry[]): number | undefined {
  const note = own.find(({ key }) => key.startsWith(UNRESOLVED_PREFIX));
  return note && (Number.parseInt(note.key.slice(UNRESOLVED_PREFIX.length), 10) || 0);
}

export function unresolvedText(records: number): string {
  const which = records === 0 ? 'an unknown number of WAL entries' : walEntries(records);
  return `When this backup was taken, writes that a failover or restore had lost were still unresolved (${which}). The restored data lacks those that were not put back, and no backup holds a stranded set. Keep the storage of the former clusters, if any of it has survived.`;
}
