/**
 * Reads a range. Rows with long keys are stored in groups, unordered within a group (row-key.ts), so each group is read
 * completely, sorted and merged in. A range without long keys is one statement, and so shows one point in time.
 */
import type { Bytes } from '@holdfast/core/base/bytes';
import { EMPTY } from '@holdfast/core/base/bytes';
import type { Entry, Key, Range } from '@holdfast/core/storage/engine/engine';
import { compareKeys } from '@holdfast/core/storage/engine/key-order';
import type { Row, RunQuery } from './connection.ts';
import { type Group, readKey, readLongRow, storedBound } from './row-key.ts';
import type { Statements } from './statements.ts';

/** Rows of a group that are read at once. */
const GROUP_ROWS = 256;

/** What is still to be read of a range: stored keys, `from` inclusive, `to` exclusive. */
type Remainder = {
  readonly from: string;
  readonly to: string | undefined;
  readonly limit: number;
  readonly bytesMax: number;
};

export async function readRange(
  range: Range,
  statements: Statements,
  query: RunQuery,
): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  let bytes = 0;
  const full = () => entries.length === range.limit || bytes >= (range.bytesMax ?? Number.POSITIVE_INFINITY);
  const take = (entry: Entry) => {
    const value = range.keysOnly === true ? EMPTY : entry.value;
    entries.push({ key: entry.key, value });
    bytes += value.length;
  };
  let from = storedBound(range.from, 'from').text;
  let to = range.to === undefined ? undefined : storedBound(range.to, 'to').text;
  while (!full()) {
    const limit = range.limit - entries.length;
    const bytesMax = (range.bytesMax ?? Number.POSITIVE_INFINITY) - bytes;
    const rows = await readRows(range, { from, to, limit, bytesMax }, statements, query);
    let group: Group | undefined;
    for (const [stored, value] of rows as readonly (readonly [string, Bytes?])[]) {
      const read = readKey(stored);
      if ('group' in read) {
        group = read.group;
        break;
      }
      take({ key: read.key, value: value ?? EMPTY });
    }
    if (group === undefined) return entries;
    for (const entry of await readGroup(range, group, statements, query)) {
      if (full()) break;
      take(entry);
    }
    if (range.reverse === true) to = group.from;
    else from = group.to;
  }
  return entries;
}

function readRows(
  range: Range,
  rest: Remainder,
  statements: Statements,
  query: RunQuery,
): Promise<readonly Row[]> {
  const { from, to, limit, bytesMax } = rest;
  const keysOnly = range.keysOnly === true;
  const bounded = !keysOnly && Number.isFinite(bytesMax);
  const sql = statements.range({
    ends: to !== undefined,
    reverse: range.reverse === true,
    keysOnly,
    bounded,
  });
  return query(sql, [from, limit, ...(to === undefined ? [] : [to]), ...(bounded ? [bytesMax] : [])]);
}

/** The entries of a group that are in the range, in its order. */
async function readGroup(
  range: Range,
  group: Group,
  statements: Statements,
  query: RunQuery,
): Promise<readonly Entry[]> {
  const found: Entry[] = [];
  const sql = statements.range({ ends: true, reverse: false, keysOnly: false, bounded: false });
  for (let from = group.from; ;) {
    const rows = (await query(sql, [from, GROUP_ROWS, group.to])) as readonly (readonly [string, Bytes])[];
    for (const [, value] of rows) {
      const entry = readLongRow(value);
      if (isWithin(range, entry.key)) found.push(entry);
    }
    const last = rows.at(-1);
    if (last === undefined || rows.length < GROUP_ROWS) break;
    from = `${last[0]}\u0001`;
  }
  const order = range.reverse === true ? -1 : 1;
  return found.sort((a, b) => order * compareKeys(a.key, b.key));
}

function isWithin(range: Range, key: Key): boolean {
  return compareKeys(key, range.from) >= 0 && (range.to === undefined || compareKeys(key, range.to) < 0);
}
