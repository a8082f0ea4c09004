/**
 * The `lastChange` note in a secret's stored history. It records which operation wrote the history, so that the event can be
 * derived from the write (docs/formats/event-notes.md). A write of a new version needs no note. Older releases copy a stale note
 * into the histories that they write, so it is valid only with a matching checksum.
 */
import { type Bytes, utf8 } from '../../../base/bytes.ts';
import { crcOf } from '../../../base/crc.ts';
import { jsonEntry, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { History } from './history.ts';

export type VersionOperation = 'delete' | 'undelete' | 'destroy';

export type LastChange =
  | { readonly operation: 'data-patch' | 'data-delete' | 'metadata-write' | 'metadata-patch' }
  | { readonly operation: VersionOperation; readonly versions: readonly number[] };

export type HistoryWithLastChange = History & {
  readonly lastChange?: (LastChange & { readonly crc: number }) | undefined;
};

const crc32 = crcOf(0xedb88320);

export function withLastChange(
  history: HistoryWithLastChange,
  change: LastChange | undefined,
): HistoryWithLastChange {
  if (change === undefined && history.lastChange === undefined) return history;
  return { ...history, lastChange: change && { ...change, crc: checksumOf(history) } };
}

export function lastChangeOf(history: HistoryWithLastChange): LastChange | undefined {
  const { lastChange } = history;
  return lastChange && lastChange.crc === checksumOf(history) ? lastChange : undefined;
}

/** Removes the note from a stored history that is being copied, and so may represent several changes. */
export function withoutLastChange(stored: Bytes): Bytes {
  return jsonEntry(withLastChange(parseJsonEntry<HistoryWithLastChange>(stored), undefined));
}

function checksumOf(history: HistoryWithLastChange): number {
  return crc32(utf8(JSON.stringify({ ...history, lastChange: undefined })));
}
