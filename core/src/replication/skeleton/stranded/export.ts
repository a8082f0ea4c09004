/** Pages of the changes in a stranded set that this cluster keeps, for operators. Each page is read in one transaction. */

import type { Bytes } from '../../../base/bytes.ts';
import { STRANDED_EXPORT_BYTES_MAX } from '../../../base/limits.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { keyringIn, replacedIn, rowsIn, walEntriesFrom } from './rows.ts';
import { findStranded } from './set.ts';

/** One change in a stranded set, without its value. */
export type StrandedChange = {
  readonly index: number;
  readonly time: number;
  readonly key: string;
  readonly action: 'put' | 'delete';
};

/** A change with what was written, or an entry that a repair replaced. */
export type StrandedRecord = {
  /** Undefined for an entry that was replaced: which WAL entry wrote it is not known. */
  readonly index: number | undefined;
  readonly time: number | undefined;
  readonly key: string;
  readonly action: 'put' | 'delete' | 'replaced';
  /** Plaintext; undefined for a deletion, a key that is not `wanted`, and a value that no longer decrypts. */
  readonly value: Bytes | undefined;
};

/** The changes of a set in order, from index `from` on, at most about `limit`; undefined for an unknown set. */
export async function readStranded(
  tx: ReadTx,
  id: string,
  from: number,
  limit: number,
): Promise<readonly StrandedChange[] | undefined> {
  const set = await findStranded(tx, id);
  if (set === undefined) return undefined;
  const changes: StrandedChange[] = [];
  for await (const { index, time, ops } of walEntriesFrom(rowsIn(tx), set, from)) {
    if (changes.length >= limit) break;
    for (const { key, value } of ops)
      changes.push({ index, time, key, action: value === undefined ? 'delete' : 'put' });
  }
  return changes;
}

/**
 * Returns one page of a stranded set, with the decrypted values of the keys that are `wanted`. Its WAL changes come first. They
 * are followed by the entries that a sync replaced, which are numbered on from the set's last WAL index. `next` is the `from` of
 * the following page, and undefined at the end. `records` is undefined for an unknown set.
 */
export async function exportStranded(
  barrier: BarrierControl,
  id: string,
  page: { readonly from: number; readonly limit: number },
  wanted: (key: string) => boolean,
): Promise<{ readonly records: readonly StrandedRecord[] | undefined; readonly next: number | undefined }> {
  return barrier.read(async (tx) => {
    const set = await findStranded(tx, id);
    if (set === undefined) return { records: undefined, next: undefined };
    const keyring = await keyringIn(rowsIn(tx), set);
    const open = keyring === undefined ? undefined : barrier.openerOf(keyring);
    const records: StrandedRecord[] = [];
    let bytes = 0;
    const add = (record: Omit<StrandedRecord, 'value'>, sealed: Bytes | undefined) => {
      const value = sealed !== undefined && wanted(record.key) ? open?.(record.key, sealed) : undefined;
      bytes += record.key.length + (value?.length ?? 0);
      records.push({ ...record, value });
    };
    const full = () => records.length >= page.limit || bytes >= STRANDED_EXPORT_BYTES_MAX;
    for await (const { index, time, ops } of walEntriesFrom(rowsIn(tx), set, page.from)) {
      if (full()) return { records, next: index };
      for (const { key, value } of ops) {
        add({ index, time, key, action: value === undefined ? 'delete' : 'put' }, value);
      }
    }
    let position = set.to + 1;
    for await (const entry of replacedIn(rowsIn(tx), set)) {
      if (position >= page.from) {
        if (full()) return { records, next: position };
        add({ index: undefined, time: undefined, key: entry.key, action: 'replaced' }, entry.value);
      }
      position += 1;
    }
    return { records, next: undefined };
  });
}
