/**
 * Writes stranded sets. Each kind of replication describes its `LostWrites`, and saves them before a sync replaces any entry. The
 * *fork* is the last WAL entry that this cluster and the primary share. A set's *description* is its metadata (`StrandedSet`).
 *
 * Invariants:
 * - One history has one set. It is widened or narrowed for a primary that lacks more of that history, or less.
 * - What was saved first stays: a WAL entry, the replaced value of a key, the keyring, and `copy`. A sync may have changed each.
 * - A set is complete only if it begins right after the fork and has no hole. Otherwise the caller adds each entry that it
 *   replaces.
 */

import { assert } from '../../../base/assert.ts';
import { type Bytes, concat, toHex, utf8 } from '../../../base/bytes.ts';
import type { Env, Log } from '../../../base/env.ts';
import type { Pace } from '../../../base/pace.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { LogRecord } from '../../../storage/ledger/ledger.ts';
import { decodeRecord, encodeRecord } from '../../../storage/ledger/wal/record.ts';
import { walBetween } from '../../sync/wal-range.ts';
import { StrandedRowBatch } from './batch.ts';
import { ownStrandedRows, replacedIn, walEntriesFrom, walEntriesIn } from './rows.ts';
import {
  deleteChunks,
  findStranded,
  padded,
  putChunks,
  putStrandedSet,
  replacedAt,
  STRANDED_VERSION,
  type StrandedSet,
  walEntryAt,
} from './set.ts';

export type LostWrites = {
  /** The ID must be the same whenever the same history is lost. */
  readonly description: Pick<
    StrandedSet,
    'id' | 'kept' | 'setId' | 'to' | 'head' | 'epoch' | 'cause' | 'copy' | 'performanceEpoch'
  >;
  /** The first WAL index that the primary lacks; an estimate unless `isForkKnown`. */
  readonly from: number;
  readonly isForkKnown: boolean;
  /** The ops of a WAL entry that belong in the set. Undefined leaves the entry out. */
  select(entry: LogRecord): LogRecord['ops'] | undefined;
  keyring(tx: Tx): Promise<Bytes | undefined>;
  /** Runs in the commit that stores the description. */
  saving?(tx: Tx, set: StrandedSet): void;
};

/** The result of saving a stranded set. */
export type SavedStrandedSet = {
  readonly set: StrandedSet;
  /** The existing set of the same history; identical to `set` when nothing changed. */
  readonly before: StrandedSet | undefined;
};

type Contents = Pick<StrandedSet, 'records' | 'operations' | 'firstTime' | 'lastTime' | 'hasHoles'>;

const NO_CONTENTS: Contents = { records: 0, operations: 0, firstTime: 0, lastTime: 0 };
const WAL_ENTRIES_PER_COMMIT = 512;

/** Copies the lost WAL entries into a stranded set, or adjusts the range of the set that already holds this history. */
export async function saveLostWrites(
  barrier: BarrierControl,
  lost: LostWrites,
  pace: Pace,
): Promise<SavedStrandedSet> {
  const { description, isForkKnown } = lost;
  assert(!isForkKnown || lost.from <= description.to + 1, 'a fork lies at or before the last lost write');
  const before = await barrier.read((tx) => findStranded(tx, description.id));
  const retained = Math.max(lost.from, barrier.ledger.oldest());
  const mayNarrow = isForkKnown && retained === lost.from;
  const from = mayNarrow ? retained : Math.min(retained, before?.from ?? retained);
  const contents = before?.from === from ? before : await fill(barrier, { ...lost, from }, before, pace);
  const complete = isForkKnown && from === lost.from && !contents.hasHoles;
  if (contents === before && complete === before.complete) return { set: before, before };
  const { kept, epoch } = before ?? description;
  const set = {
    version: STRANDED_VERSION,
    ...description,
    ...contents,
    ...(before?.copy && { copy: before.copy }),
    kept,
    epoch,
    from,
    complete,
  };
  if (before === undefined && isEmpty(set)) return { set, before: set };
  await barrier.transact(async (tx) => {
    putStrandedSet(tx, set, before === undefined ? await lost.keyring(tx) : undefined);
    lost.saving?.(tx, set);
  });
  return { set, before };
}

/** Adds entries that a sync or a repair is about to replace. */
export async function saveReplaced(store: Store, id: string, entries: readonly Entry[]): Promise<void> {
  const batch = new StrandedRowBatch((rows) =>
    store.transact(async (tx) => {
      const kept = await Promise.all(rows.map(({ key }) => tx.get(replacedAt(id, key) + padded(0))));
      for (const { key, value } of rows.filter((_, at) => kept[at] === undefined))
        putChunks(tx, replacedAt(id, key), concat(utf8(`${key}\n`), value));
    }),
  );
  for (const entry of entries) await batch.add(entry);
  await batch.flush();
}

/**
 * Filters a set: removes every key that `includes` rejects, and stores its `filter`. The description changes last, so an
 * interrupted pass is repeated.
 */
export async function filterSet(
  store: Store,
  set: StrandedSet,
  includes: (key: string) => boolean,
  pace: Pace,
): Promise<void> {
  const { id, filter } = set;
  const rows = ownStrandedRows(store);
  const left = { records: 0, operations: 0 };
  for await (const entry of walEntriesIn(rows, { ...set, records: 0 })) {
    const ops = entry.ops.filter(({ key }) => includes(key));
    left.records += Math.min(1, ops.length);
    left.operations += ops.length;
    await pace();
    if (ops.length === entry.ops.length) continue;
    await store.transact(async (tx) => {
      await deleteChunks(tx, walEntryAt(id, entry.index));
      if (ops.length > 0) putChunks(tx, walEntryAt(id, entry.index), encodeRecord({ ...entry, ops }));
    });
  }
  const batch = new StrandedRowBatch((entries) =>
    store.transact(async (tx) => {
      for (const { key } of entries) await deleteChunks(tx, replacedAt(id, key));
    }),
  );
  for await (const entry of replacedIn(rows, set)) {
    if (!includes(entry.key)) await batch.add(entry);
    await pace();
  }
  await batch.flush();
  await store.transact(async (tx) => {
    // An operator may have dropped it meanwhile.
    const current = await findStranded(tx, id);
    if (current !== undefined) putStrandedSet(tx, { ...current, ...left, ...(filter && { filter }) });
  });
}

/**
 * Builds the description of a set that holds only replaced entries, and no WAL entries. The same WAL head and `source` give the
 * same ID.
 */
export function setOfEntries(
  {
    env,
    barrier,
    setId,
    cause,
  }: { env: Env; barrier: BarrierControl } & Required<Pick<StrandedSet, 'setId' | 'cause'>>,
  source: string,
): StrandedSet {
  const { epoch, index, hash } = barrier.ledger.head();
  return {
    version: STRANDED_VERSION,
    id: `${index}-${toHex(env.crypto.sha256(utf8(`${hash} ${source}`))).slice(0, 16)}`,
    kept: env.clock.now(),
    setId,
    cause,
    from: index + 1,
    to: index,
    head: { epoch, index, hash },
    epoch: barrier.ledger.epochs().at(-1),
    ...NO_CONTENTS,
    complete: false,
  };
}

export function logStranded(log: Log, { id, records, from, to, complete }: StrandedSet): void {
  const fields = { set: id, records, from, to, complete };
  log.write('warn', 'the primary lacks some writes of this cluster; they are kept as a stranded set', fields);
}

/** Whether a set holds nothing. Such a set is not stored. */
export function isEmpty({ records, complete }: StrandedSet): boolean {
  return records === 0 && complete;
}

/** Copies the WAL entries that the set did not have `before`, and counts them together with those that it had. */
async function fill(
  barrier: BarrierControl,
  lost: LostWrites,
  before: StrandedSet | undefined,
  pace: Pace,
): Promise<Contents> {
  const { id, to } = lost.description;
  const contents = { ...NO_CONTENTS };
  const count = ({ ops, time }: LogRecord) => {
    if (contents.records === 0) contents.firstTime = time;
    contents.lastTime = time;
    contents.records += 1;
    contents.operations += ops.length;
  };
  const commit = (rows: readonly Entry[]) =>
    barrier.transact(async (tx) => {
      for (const { key, value } of rows) putChunks(tx, key, value);
    });
  const batch = new StrandedRowBatch(commit, WAL_ENTRIES_PER_COMMIT);
  const last = before === undefined ? to : before.from - 1;
  let unread = last - lost.from + 1;
  for await (const { index, bytes } of walBetween(barrier.ledger, lost.from, last, pace)) {
    unread -= 1;
    const entry = decodeRecord(bytes);
    const ops = lost.select(entry);
    if (ops === undefined) continue;
    count({ ...entry, ops });
    const value = ops.length === entry.ops.length ? bytes : encodeRecord({ ...entry, ops });
    await batch.add({ key: walEntryAt(id, index), value });
  }
  await batch.flush();
  if (before !== undefined)
    for await (const entry of walEntriesFrom(ownStrandedRows(barrier), before, lost.from)) count(entry);
  return unread > 0 || before?.hasHoles ? { ...contents, hasHoles: true } : contents;
}
