/**
 * Stranded sets: what this cluster wrote that its primary does not have. Before a repair overwrites such data
 * it is kept whole under `own/` (R14): the records as they were logged, and the keyring that opens them, so that
 * the set is complete (puts, deletes, revocations, mounts) and as secret as the data was.
 *
 *   <prefix><id>/set                what the set is; written last, so rows without it are no set
 *   <prefix><id>/quarantine         in its place, while the set is quarantined
 *   <prefix><id>/keyring            the keyring at that time, under a key of the lineage
 *   <prefix><id>/record/<index>/<n> piece n of the record
 *   <prefix><id>/entry/<n>          an entry that was replaced, when the log no longer reached back to the fork
 */

import { assert } from '../../../base/assert.ts';
import { type Bytes, concat, text, utf8 } from '../../../base/bytes.ts';
import type { Log, Signal } from '../../../base/env.ts';
import { SHIP_BYTES_MAX, STRANDED_EXPORT_BYTES_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import type { MountSet } from '../../../model/mounts/mount-set.ts';
import { type BarrierControl, KEYRING_KEY } from '../../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { isReplicatedEntry } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { EncodedRecord, Epoch, LogRecord, Position, Reading } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { Batch } from './batch.ts';

export type StrandedSet = {
  /** Of docs/formats/stranded-set.md. Absent in version 1. */
  readonly version?: number;
  readonly id: string;
  /** ms since 1970 when it was kept. */
  readonly kept: number;
  readonly setId: string;
  /** First and last index of the records, and the position that ended this history. */
  readonly from: number;
  readonly to: number;
  readonly head: Position;
  readonly epoch: Epoch | undefined;
  readonly records: number;
  readonly operations: number;
  /** Commit times of the first and the last record, ms since 1970. */
  readonly firstTime: number;
  readonly lastTime: number;
  /** False when the log did not reach back to the fork: then replaced entries were kept as well. */
  readonly complete: boolean;
  /** Damaged WAL entries between `from` and `to` are left out. */
  readonly hasHoles?: true;
  /** Absent when this cluster began to follow another DR primary, and in all sets of release 0.1.0. */
  readonly cause?: 'restore' | 'performance' | 'damage';
  /** Only of a quarantined set: the cluster ID of the primary that has yet to verify its data. */
  readonly awaits?: string | undefined;
  /** Of a set of performance replication, which has only the records with shared writes: the epoch of its last write. */
  readonly performanceEpoch?: number;
  /** Of such a set: the paths filter that was last applied to it. */
  readonly filter?: MountSet;
};

/** One change in a set; values stay sealed. */
export type StrandedChange = {
  readonly index: number;
  readonly time: number;
  readonly key: string;
  readonly action: 'put' | 'delete';
};

export const STRANDED_PREFIX = 'own/replication/dr/stranded/';
export const STRANDED_VERSION = 2;

const PIECE_BYTES = 512 * 1024;
const DIGITS = 16;
const ENTRIES_PER_SCAN = 500;

const number = (value: number): string => String(value).padStart(DIGITS, '0');
const folderOf = (id: string): string => `${STRANDED_PREFIX}${id}/`;

/** For operators: what a set that is not complete lacks, and what to do. */
export function incompleteText({ id, cause }: StrandedSet): string {
  if (cause === 'damage')
    return `The stranded set ${id} holds entries that a resync or a repair removed or replaced. Some may be outdated, or deleted on purpose. Put back each one that is missing, with its cas.`;
  const [moment, remedy] =
    cause === 'restore'
      ? ['the restored moment', 'restore a backup of a later moment']
      : ['the failover', 'compare with the audit log of the former primary'];
  return `The stranded set ${id} is incomplete: the log did not reach back to ${moment}. For writes older than the retained WAL, the set contains at most the latest value of each key, and no deletions. Most of these values show as conflicts: put each back with its cas. For anything that is still missing, ${remedy}.`;
}

export function logStranded(log: Log, { id, records, from, to, complete }: StrandedSet): void {
  const fields = { set: id, records, from, to, complete };
  log.write('warn', 'the primary lacks some writes of this cluster; they are kept as a stranded set', fields);
}

/** Such a set is not stored. */
export function isEmpty({ records, complete }: StrandedSet): boolean {
  return records === 0 && complete;
}

export type Kept = {
  readonly set: StrandedSet;
  /** The existing set of the same history; identical to `set` when nothing changed. */
  readonly before: StrandedSet | undefined;
};

/**
 * Saves the records after `fork`. When the fork is unknown it saves those after `assumed`, or else the whole retained log.
 * An existing set of the same history is widened or narrowed, since another primary may lack more of it, or less.
 */
export async function keepStranded(
  store: BarrierControl,
  ledger: Reading,
  facts: {
    readonly setId: string;
    readonly fork: number | undefined;
    readonly assumed: number | undefined;
    readonly now: number;
    readonly cause?: 'restore';
  },
): Promise<Kept> {
  const head = ledger.head();
  const id = `${head.index}-${head.hash.slice(0, 16)}`;
  const before = await store.read((tx) => findStranded(tx, id));
  const wanted = (facts.fork ?? facts.assumed ?? ledger.oldest() - 1) + 1;
  const from = Math.max(wanted, ledger.oldest());
  assert((facts.fork ?? 0) <= head.index, 'a fork lies at or before the head');
  const narrower = before !== undefined && facts.fork !== undefined && from === wanted && before.from < from;
  if (before !== undefined && before.from <= from && !narrower) {
    // Completeness depends on the primary: the set is complete when its records start right after this one's fork.
    const complete = facts.fork !== undefined && before.from === wanted && !before.hasHoles;
    if (complete === before.complete) return { set: before, before };
    const set = { ...before, complete };
    await store.transact(async (tx) => putJson(tx, `${folderOf(id)}set`, set));
    return { set, before };
  }
  /** Records from here on are kept already. */
  const keptFrom = before?.from ?? Number.POSITIVE_INFINITY;
  let operations = 0;
  let records = 0;
  let firstTime = 0;
  let lastTime = 0;
  let hasHoles = false;
  for (let next = from; next <= head.index; ) {
    const batch = (await ledger.read(next, SHIP_BYTES_MAX)).filter((record) => record.index <= head.index);
    const last = batch.at(-1);
    hasHoles ||= last === undefined;
    const more: EncodedRecord[] = [];
    for (const encoded of batch) {
      const record = decodeRecord(encoded.bytes);
      if (isReplicatedEntry(record)) continue;
      if (encoded.index < keptFrom) more.push(encoded);
      records += 1;
      operations += record.ops.length;
      if (records === 1) firstTime = record.time;
      lastTime = record.time;
    }
    if (more.length > 0) {
      await store.transact(async (tx) => {
        for (const { index, bytes } of more) putStrandedRecord(tx, id, index, bytes);
      });
    }
    next = (last?.index ?? next) + 1;
  }
  const set: StrandedSet = {
    version: STRANDED_VERSION,
    id,
    kept: before?.kept ?? facts.now,
    setId: facts.setId,
    from,
    to: head.index,
    head: { epoch: head.epoch, index: head.index, hash: head.hash },
    epoch: before === undefined ? ledger.epochs().at(-1) : before.epoch,
    records,
    operations,
    firstTime,
    lastTime,
    complete: facts.fork !== undefined && from === wanted && !hasHoles,
    ...(hasHoles && { hasHoles }),
    ...(facts.cause && { cause: facts.cause }),
  };
  if (before === undefined && isEmpty(set)) return { set, before: set };
  await store.transact(async (tx) => {
    // The keyring saved first predates the sync, which may have replaced the live one since.
    const keyring = before === undefined ? await keyringOf(store, tx) : undefined;
    putStrandedSet(tx, set, keyring);
  });
  return { set, before };
}

/** The keyring to save; its stored form when a sync has already replaced it with one under another root key. */
export async function keyringOf(barrier: BarrierControl, tx: Tx): Promise<Bytes | undefined> {
  try {
    return await barrier.keyringToKeep(tx);
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return tx.get(KEYRING_KEY);
  }
}

/** Also a quarantined set. */
export async function findStranded(tx: ReadTx, id: string): Promise<StrandedSet | undefined> {
  return (
    (await getJson<StrandedSet>(tx, `${folderOf(id)}set`)) ??
    getJson<StrandedSet>(tx, `${folderOf(id)}quarantine`)
  );
}

/** Makes a quarantined set a stranded set. Undefined if there is none. */
export async function releaseQuarantined(tx: Tx, id: string): Promise<StrandedSet | undefined> {
  const found = await findStranded(tx, id);
  if (found?.awaits === undefined) return undefined;
  const set = { ...found, awaits: undefined };
  tx.delete(`${folderOf(id)}quarantine`);
  putStrandedSet(tx, set, undefined);
  return set;
}

export function putStrandedRecord(tx: Tx, id: string, index: number, bytes: Bytes): void {
  putPieces(tx, `${folderOf(id)}record/${number(index)}/`, bytes);
}

export function deleteStrandedRecord(tx: Tx, id: string, index: number): Promise<void> {
  return deletePieces(tx, `${folderOf(id)}record/${number(index)}/`);
}

export function deleteReplaced(tx: Tx, id: string, key: string): Promise<void> {
  return deletePieces(tx, `${folderOf(id)}entry/${key}/`);
}

/** Its records must be stored already. */
export function putStrandedSet(tx: Tx, set: StrandedSet, keyring: Bytes | undefined): void {
  if (keyring !== undefined) tx.put(`${folderOf(set.id)}keyring`, keyring);
  putJson(tx, folderOf(set.id) + (set.awaits === undefined ? 'set' : 'quarantine'), set);
}

async function hasReplaced(tx: ReadTx, id: string, key: string): Promise<boolean> {
  return (await tx.get(`${folderOf(id)}entry/${key}/${number(0)}`)) !== undefined;
}

/** Keeps entries that a repair is about to replace, in commits of bounded size. The first value of a key stays. */
export async function keepReplaced(store: Store, id: string, entries: readonly Entry[]): Promise<void> {
  const batch = new Batch((rows) =>
    store.transact(async (tx) => {
      const isKept = await Promise.all(rows.map(({ key }) => hasReplaced(tx, id, key)));
      for (const { key, value } of rows.filter((_, at) => !isKept[at]))
        putPieces(tx, `${folderOf(id)}entry/${key}/`, concat(utf8(`${key}\n`), value));
    }),
  );
  for (const entry of entries) await batch.add(entry);
  await batch.flush();
}

export function listStranded(tx: ReadTx): Promise<readonly StrandedSet[]> {
  return listBy(tx, 'set');
}

export function listQuarantined(tx: ReadTx): Promise<readonly StrandedSet[]> {
  return listBy(tx, 'quarantine');
}

async function listBy(tx: ReadTx, row: 'set' | 'quarantine'): Promise<readonly StrandedSet[]> {
  const sets: StrandedSet[] = [];
  for (const name of await tx.list(STRANDED_PREFIX)) {
    const set = await getJson<StrandedSet>(tx, STRANDED_PREFIX + name + row);
    if (set !== undefined) sets.push(set);
  }
  return sets;
}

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
  for await (const { index, time, ops } of recordsFrom(tx, set, from)) {
    if (changes.length >= limit) break;
    for (const { key, value } of ops)
      changes.push({ index, time, key, action: value === undefined ? 'delete' : 'put' });
  }
  return changes;
}

/** The indexes of a set of performance replication have gaps. */
async function* recordsFrom(tx: ReadTx, set: StrandedSet, from: number): AsyncGenerator<LogRecord> {
  const prefix = `${folderOf(set.id)}record/`;
  for (let index = Math.max(from, set.from); index <= set.to; ) {
    const bytes = await getPieces(tx, `${prefix}${number(index)}/`);
    if (bytes === undefined) {
      const [next] = await tx.scan(prefix, 1, prefix + number(index + 1));
      if (next === undefined) return;
      index = Number(next.slice(prefix.length, prefix.length + DIGITS));
    } else {
      yield decodeRecord(bytes);
      index += 1;
    }
  }
}

/** A change with what was written, or an entry that a repair replaced. */
export type StrandedRecord = {
  /** Undefined for an entry that was replaced: which record wrote it is not known. */
  readonly index: number | undefined;
  readonly time: number | undefined;
  readonly key: string;
  readonly action: 'put' | 'delete' | 'replaced';
  /** Plaintext; undefined for a deletion, a key that is not `wanted`, and a value that does not open any more. */
  readonly value: Bytes | undefined;
};

/**
 * A page of a set with the values of the keys that are `wanted`: its changes from index `from` on, and after them the
 * replaced entries, which are counted on from there. `next` is where the following page begins; undefined at the end
 * and, with `records` undefined, for an unknown set.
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
    const keyring = await tx.get(`${folderOf(id)}keyring`);
    const open = keyring === undefined ? undefined : barrier.openerOf(keyring);
    const records: StrandedRecord[] = [];
    let bytes = 0;
    const add = (record: Omit<StrandedRecord, 'value'>, sealed: Bytes | undefined) => {
      const value = sealed !== undefined && wanted(record.key) ? open?.(record.key, sealed) : undefined;
      bytes += record.key.length + (value?.length ?? 0);
      records.push({ ...record, value });
    };
    const full = () => records.length >= page.limit || bytes >= STRANDED_EXPORT_BYTES_MAX;
    for await (const { index, time, ops } of recordsFrom(tx, set, page.from)) {
      if (full()) return { records, next: index };
      for (const { key, value } of ops) {
        add({ index, time, key, action: value === undefined ? 'delete' : 'put' }, value);
      }
    }
    let passed = set.to + 1;
    for await (const entry of replacedEntries(tx, id)) {
      if (passed >= page.from) {
        if (full()) return { records, next: passed };
        add({ index: undefined, time: undefined, key: entry.key, action: 'replaced' }, entry.value);
      }
      passed += 1;
    }
    return { records, next: undefined };
  });
}

async function* replacedEntries(tx: ReadTx, id: string): AsyncGenerator<Entry> {
  const prefix = `${folderOf(id)}entry/`;
  const first = `/${number(0)}`;
  for (let after: string | undefined; ; ) {
    const rows = await tx.scan(prefix, ENTRIES_PER_SCAN, after);
    for (const row of rows) {
      if (!row.endsWith(first)) continue;
      const key = row.slice(prefix.length, -first.length);
      const bytes = await getPieces(tx, `${prefix}${key}/`);
      // The value starts with its key, which tells a real first piece from a key that merely looks like one.
      const head = utf8(`${key}\n`);
      if (bytes === undefined || text(bytes.subarray(0, head.length)) !== `${key}\n`) continue;
      yield { key, value: bytes.subarray(head.length) };
    }
    if (rows.length < ENTRIES_PER_SCAN) return;
    after = rows.at(-1);
  }
}

/** Drops a set for good. Whether there was one. A quarantined set keeps its description to the end, so it may be interrupted. */
export async function dropStranded(store: Store, id: string, signal?: Signal): Promise<boolean> {
  const known = await store.read((tx) => findStranded(tx, id));
  if (known === undefined) return false;
  // The description goes first: a set that is half deleted must not be mistaken for a complete one.
  await store.transact(async (tx) => tx.delete(`${folderOf(id)}set`));
  for (;;) {
    if (signal?.aborted) throw signal.reason;
    const more = await store.transact(async (tx) => {
      const keys = await tx.scan(folderOf(id), 500);
      for (const key of keys) tx.delete(key);
      return keys.length === 500;
    });
    if (!more) return true;
  }
}

function putPieces(tx: Tx, prefix: string, bytes: Bytes): void {
  for (let at = 0, n = 0; at < bytes.length; at += PIECE_BYTES, n++) {
    tx.put(prefix + number(n), bytes.subarray(at, at + PIECE_BYTES));
  }
}

async function deletePieces(tx: Tx, prefix: string): Promise<void> {
  for (let n = 0; (await tx.get(prefix + number(n))) !== undefined; n++) tx.delete(prefix + number(n));
}

async function getPieces(tx: ReadTx, prefix: string): Promise<Bytes | undefined> {
  const pieces: Bytes[] = [];
  for (let n = 0; ; n++) {
    const piece = await tx.get(prefix + number(n));
    if (piece === undefined) return n === 0 ? undefined : concat(...pieces);
    pieces.push(piece);
  }
}
