/** Reads entries for a secondary: by key hash during a Merkle sync, or all of them in key order. */
import { type Bytes, equalConstantTime, fromHex } from '../../../base/bytes.ts';
import { FETCH_PARALLEL_MAX } from '../../../base/limits.ts';
import { DamagedData, type Entry, type Key, keyAfter, prefixEnd } from '../../engine/engine.ts';
import { compareKeys } from '../../engine/key-order.ts';
import { DamagedEntry, type SettledPage } from '../ledger.ts';
import type { ReplicatedClass } from '../merkle/classes.ts';
import { find } from '../merkle/trie.ts';
import type { StateMachine } from '../state-machine.ts';

/** Entries per page of a scan: a few milliseconds of work for each side. */
const SCAN_ENTRIES_MAX = 512;
/** Entries per page of `settledScan`, whose reader processes a page in several steps. */
const SETTLED_ENTRIES_MAX = 4096;

/**
 * Returns the next page of replicated entries after the key `after`. Nothing is verified here: the receiver compares the Merkle
 * root of all that it got.
 */
export async function scanEntries(
  machine: StateMachine,
  after: Key,
  bytesMax: number,
  entriesMax: number = SCAN_ENTRIES_MAX,
): Promise<readonly Entry[]> {
  const { engine } = machine;
  const { rows } = machine.content;
  // `own/` sorts between the two prefixes, and never leaves this cluster.
  for (const prefix of ['local/', 'shared/']) {
    const from = compareKeys(after, prefix) < 0 ? prefix : keyAfter(after);
    if (!from.startsWith(prefix)) continue;
    const page = await engine.range({
      from: rows.dataRow(from),
      to: rows.dataRow(prefixEnd(prefix)),
      limit: Math.min(entriesMax, engine.limits.rangeEntriesMax),
      bytesMax,
    });
    if (page.length > 0) return page.map(({ key, value }) => ({ key: key.slice(rows.data.length), value }));
  }
  return [];
}

/** Like `scanEntries`, and also returns a WAL index that includes every write the page shows. */
export async function settledScan(machine: StateMachine, after: Key, bytesMax: number): Promise<SettledPage> {
  const entries = await scanEntries(machine, after, bytesMax, SETTLED_ENTRIES_MAX);
  // The engine may show a commit before the head has moved to it.
  return machine.exclusive(async () => ({ entries, index: machine.content.head.index }));
}

/**
 * Returns the entries that exist, in the requested order, each with its current or a very recent value. Throws DamagedEntry for a
 * value that differs from its hash in the Merkle index: a damaged value is never passed on (R6).
 */
export async function fetchEntries(
  machine: StateMachine,
  keyClass: ReplicatedClass,
  keyHashes: readonly string[],
  onDamaged?: (key: Key | undefined) => void,
): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  for (let at = 0; at < keyHashes.length; at += FETCH_PARALLEL_MAX) {
    const part = keyHashes.slice(at, at + FETCH_PARALLEL_MAX);
    const found = await Promise.all(part.map((keyHash) => fetchEntry(machine, keyClass, keyHash, onDamaged)));
    for (const entry of found) if (entry !== undefined) entries.push(entry);
  }
  return entries;
}

async function fetchEntry(
  machine: StateMachine,
  keyClass: ReplicatedClass,
  keyHash: string,
  onDamaged: ((key: Key | undefined) => void) | undefined,
): Promise<Entry | undefined> {
  const hash = fromHex(keyHash);
  if (hash?.length !== 32) return undefined;
  const read = async (): Promise<{ readonly entry: Entry | undefined; readonly exact: boolean }> => {
    const key = await machine.index.keyOf(keyClass, hash);
    const value = key === undefined ? undefined : await readableValue(machine, key);
    const expected = await find(machine.content[keyClass], hash);
    if (key === undefined || value === undefined) return { entry: undefined, exact: expected === undefined };
    const exact = expected !== undefined && equalConstantTime(machine.sha256(value), expected);
    return { entry: { key, value }, exact };
  };
  const first = await read();
  if (first.exact) return first.entry;
  // A commit may have come between the reads. Read again while commits are blocked, so that a mismatch means damage.
  const second = await machine.exclusive(read);
  if (second.exact) return second.entry;
  const key = await machine.index.keyOf(keyClass, hash);
  machine.integrity.report({ keyClass, keyHash, key });
  if (onDamaged === undefined) throw new DamagedEntry(keyHash);
  onDamaged(key);
  return undefined;
}

/** Returns the stored value of `key`. Undefined if it is missing, or if the engine finds the row damaged. */
export function readableValue(
  { engine, content }: Pick<StateMachine, 'engine' | 'content'>,
  key: Key,
): Promise<Bytes | undefined> {
  return engine.get(content.rows.dataRow(key)).catch((error: unknown) => {
    if (error instanceof DamagedData) return undefined;
    throw error;
  });
}
