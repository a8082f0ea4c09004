/** Reads stranded sets page by page, the same way from this cluster's storage and from a connected secondary. */

import { type Bytes, concat, text, utf8 } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { ReadTx, Store } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import type { LogRecord } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import type { ReplicationKind } from '../kind.ts';
import { STRANDED_ROWS_MAX } from './frames.ts';
import {
  findStranded,
  padded,
  STRANDED_PREFIX,
  STRANDED_VERSION,
  type StrandedSet,
  strandedKindOf,
} from './set.ts';

/**
 * Reads one page of the stored rows of stranded sets: those below `prefix` and after the key `after`. Throws Fault when the
 * cluster that keeps the sets cannot respond.
 */
export type StrandedRows = (prefix: string, after: string) => Promise<readonly Entry[]>;

const WHOLE_ID = /^\d{1,16}-[0-9a-f]{16}$/;
const KEYRING_ROW = /^[^/]+\/keyring$/;
const PAGE_BYTES = 512 * 1024;

/**
 * Reads this cluster's sets. With `only`, the sets of the other kind are hidden, because a performance primary must not get DR's
 * local entries.
 */
export function ownStrandedRows(store: Store, only?: ReplicationKind): StrandedRows {
  return (prefix, after) => store.read((tx) => rowsIn(tx, only)(prefix, after));
}

/**
 * Like `ownStrandedRows`, for sending to a primary. Each keyring is encrypted again under the current root key, because the
 * primary lacks the keys of a rotation that a failover lost.
 */
export function strandedRowsToSend(barrier: BarrierControl, only?: ReplicationKind): StrandedRows {
  return async (prefix, after) =>
    (await ownStrandedRows(barrier, only)(prefix, after)).map((row) =>
      KEYRING_ROW.test(row.key) ? { ...row, value: barrier.resealKeyrings(row.value) } : row,
    );
}

/** Like `ownStrandedRows`, within the transaction `tx`. */
export function rowsIn(tx: ReadTx, only?: ReplicationKind): StrandedRows {
  const view = viewOf(tx, STRANDED_PREFIX);
  const isShown = async (key: string) => {
    const set = only && (await findStranded(tx, key.split('/', 1).join()));
    return only === undefined || (set !== undefined && strandedKindOf(set) === only);
  };
  return async (prefix, after) => {
    const rows: Entry[] = [];
    let bytes = 0;
    if (prefix !== '' && !(await isShown(prefix))) return rows;
    for (const key of await keysAt(view, prefix, after)) {
      const value = await view.get(key);
      if (value === undefined || (prefix === '' && !(await isShown(key)))) continue;
      bytes += key.length + value.length;
      if (rows.push({ key, value }) === STRANDED_ROWS_MAX || bytes >= PAGE_BYTES) break;
    }
    return rows;
  };
}

/**
 * Lists the metadata of all stranded sets. A quarantined set (old values that a Merkle sync replaced, kept until the primary has
 * verified its data) is included only if `quarantinedId` names it.
 */
export async function setsIn(rows: StrandedRows, quarantinedId = ''): Promise<readonly StrandedSet[]> {
  const sets: StrandedSet[] = [];
  for await (const { value } of eachRow(rows, '')) sets.push(JSON.parse(text(value)));
  const named = WHOLE_ID.test(quarantinedId) && !sets.some(({ id }) => id === quarantinedId);
  for (const { value } of named ? await rows(`${quarantinedId}/quarantine`, '') : [])
    sets.push(JSON.parse(text(value)));
  return sets;
}

/** Returns the keyring that decrypts a set's values. */
export async function keyringIn(rows: StrandedRows, set: StrandedSet): Promise<Bytes | undefined> {
  return (await rows(`${set.id}/keyring`, ''))[0]?.value;
}

/** All WAL entries of a set, in order. Throws Fault at the end when some are missing, as when the set is dropped meanwhile. */
export async function* walEntriesIn(rows: StrandedRows, set: StrandedSet): AsyncGenerator<LogRecord> {
  if ((set.version ?? 1) > STRANDED_VERSION)
    throw new Fault(`it has format ${set.version}, which this version does not know: upgrade Holdfast`);
  let count = 0;
  for await (const entry of walEntriesFrom(rows, set, set.from)) {
    count += 1;
    yield entry;
  }
  if (count < set.records) throw new Fault(`only ${count} of its ${set.records} records are there`);
}

/**
 * Yields the WAL entries from index `from` on. Rows before the set's own first index are left over from a wider range, and are
 * skipped.
 */
export async function* walEntriesFrom(
  rows: StrandedRows,
  set: StrandedSet,
  from: number,
): AsyncGenerator<LogRecord> {
  if (from > set.to) return;
  const prefix = `${set.id}/record/`;
  for await (const { value } of joined(rows, prefix, prefix + padded(Math.max(from, set.from))))
    yield decodeRecord(value);
}

/**
 * Yields the old values of the entries that a sync or a repair replaced. A set has them only if its WAL entries do not cover all
 * lost writes.
 */
export async function* replacedIn(rows: StrandedRows, set: StrandedSet): AsyncGenerator<Entry> {
  for await (const { key, value } of joined(rows, `${set.id}/entry/`)) {
    yield { key, value: value.subarray(utf8(`${key}\n`).length) };
  }
}

async function keysAt(sets: ReadTx, prefix: string, after: string): Promise<readonly string[]> {
  if (prefix === '')
    return (await sets.list('')).map((folder) => `${folder}set`).filter((key) => key > after);
  return prefix.endsWith('/') ? sets.scan(prefix, STRANDED_ROWS_MAX, after || undefined) : [prefix];
}

/** Reassembles values from their chunks `<prefix><key>/<n>`. The rows of a longer key may sort between two chunks. */
async function* joined(rows: StrandedRows, prefix: string, after = ''): AsyncGenerator<Entry> {
  const unfinished = new Map<string, Bytes[]>();
  for await (const row of eachRow(rows, prefix, after)) {
    for (const [key, chunks] of unfinished) {
      if (compareKeys(row.key, `${prefix}${key}/${padded(chunks.length)}`) <= 0) continue;
      unfinished.delete(key);
      yield { key, value: concat(...chunks) };
    }
    const key = row.key.slice(prefix.length, row.key.lastIndexOf('/'));
    unfinished.getOrInsert(key, []).push(row.value);
  }
  for (const [key, chunks] of unfinished) yield { key, value: concat(...chunks) };
}

async function* eachRow(rows: StrandedRows, prefix: string, start = ''): AsyncGenerator<Entry> {
  for (let after = start; ;) {
    const page = await rows(prefix, after);
    const last = page.at(-1);
    if (last === undefined) return;
    if (compareKeys(last.key, after) <= 0) throw new Fault('its rows came out of order');
    yield* page;
    after = last.key;
  }
}
