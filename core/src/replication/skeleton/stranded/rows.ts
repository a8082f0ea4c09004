/** Reading a stranded set page by page, the same way from this cluster's storage and from a connected secondary. */

import { type Bytes, concat, text, utf8 } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import type { ReadTx, Store } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import type { LogRecord } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { STRANDED_ROWS_MAX } from './frames.ts';
import { STRANDED_PREFIX, STRANDED_VERSION, type StrandedSet } from './set.ts';

/** Serves a `StrandedRequest`. Fault when the cluster that keeps the sets cannot. */
export type StrandedRows = (prefix: string, after: string) => Promise<readonly Entry[]>;

const WHOLE_ID = /^\d{1,16}-[0-9a-f]{16}$/;
const PAGE_BYTES = 512 * 1024;

export function ownStrandedRows(store: Store): StrandedRows {
  return (prefix, after) =>
    store.read(async (tx) => {
      const view = viewOf(tx, STRANDED_PREFIX);
      const rows: Entry[] = [];
      let bytes = 0;
      for (const key of await keysAt(view, prefix, after)) {
        const value = await view.get(key);
        if (value === undefined) continue;
        bytes += key.length + value.length;
        if (rows.push({ key, value }) === STRANDED_ROWS_MAX || bytes >= PAGE_BYTES) break;
      }
      return rows;
    });
}

async function keysAt(sets: ReadTx, prefix: string, after: string): Promise<readonly string[]> {
  if (prefix === '')
    return (await sets.list('')).map((folder) => `${folder}set`).filter((key) => key > after);
  return prefix.endsWith('/') ? sets.scan(prefix, STRANDED_ROWS_MAX, after || undefined) : [prefix];
}

export async function setsIn(rows: StrandedRows, quarantinedId = ''): Promise<readonly StrandedSet[]> {
  const sets: StrandedSet[] = [];
  for await (const { value } of eachRow(rows, '')) sets.push(JSON.parse(text(value)));
  const named = WHOLE_ID.test(quarantinedId) && !sets.some(({ id }) => id === quarantinedId);
  for (const { value } of named ? await rows(`${quarantinedId}/quarantine`, '') : [])
    sets.push(JSON.parse(text(value)));
  return sets;
}

export async function keyringIn(rows: StrandedRows, set: StrandedSet): Promise<Bytes | undefined> {
  return (await rows(`${set.id}/keyring`, ''))[0]?.value;
}

/** The records of a set in order. Fault at the end when some are missing, as when the set is dropped meanwhile. */
export async function* recordsIn(rows: StrandedRows, set: StrandedSet): AsyncGenerator<LogRecord> {
  if ((set.version ?? 1) > STRANDED_VERSION)
    throw new Fault(`it has format ${set.version}, which this version does not know: upgrade Holdfast`);
  let count = 0;
  for await (const { value } of joined(rows, `${set.id}/record/`)) {
    const record = decodeRecord(value);
    // A set that was narrowed still has the rows of its earlier range.
    if (record.index < set.from) continue;
    count += 1;
    yield record;
  }
  if (count < set.records) throw new Fault(`only ${count} of its ${set.records} records are there`);
}

/** The entries that a repair replaced, of a set whose records are not complete. */
export async function* replacedIn(rows: StrandedRows, set: StrandedSet): AsyncGenerator<Entry> {
  for await (const { key, value } of joined(rows, `${set.id}/entry/`)) {
    yield { key, value: value.subarray(utf8(`${key}\n`).length) };
  }
}

/** Reassembles values that were stored in pieces `<prefix><key>/<n>`. */
async function* joined(rows: StrandedRows, prefix: string): AsyncGenerator<Entry> {
  let key = '';
  let pieces: Bytes[] = [];
  for await (const row of eachRow(rows, prefix)) {
    const of = row.key.slice(prefix.length, row.key.lastIndexOf('/'));
    if (of !== key && pieces.length > 0) {
      yield { key, value: concat(...pieces) };
      pieces = [];
    }
    key = of;
    pieces.push(row.value);
  }
  if (pieces.length > 0) yield { key, value: concat(...pieces) };
}

async function* eachRow(rows: StrandedRows, prefix: string): AsyncGenerator<Entry> {
  for (let after = ''; ; ) {
    const page = await rows(prefix, after);
    const last = page.at(-1);
    if (last === undefined) return;
    if (compareKeys(last.key, after) <= 0) throw new Fault('its rows came out of order');
    yield* page;
    after = last.key;
  }
}
