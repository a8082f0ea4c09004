/**
 * The ground truth, read only from the disks: every WAL entry that was ever written, which cluster wrote it first, and the
 * position of every disk. The product has no access to it.
 */
import { type Bytes, text, toHex } from '@holdfast/core/base/bytes';
import type { Write } from '@holdfast/core/storage/engine/engine';
import type { Epoch, Head, LogRecord } from '@holdfast/core/storage/ledger/ledger';
import { decodeRecord } from '@holdfast/core/storage/ledger/wal/record';
import type { SimDisk } from './disk.ts';

export const EPOCHS_KEY = 'shared/core/epochs';
const COPY_KEY = 'local/core/copy/original';
const HASH_BYTES = 32;

/** A WAL entry as it was first seen on a disk. */
export type Fact = {
  readonly hash: string;
  readonly record: LogRecord;
  readonly bytes: Bytes;
  /** The disk on which it was first seen, which is the cluster that created it. */
  readonly origin: string;
  /** Virtual ms. */
  readonly time: number;
  readonly index: number;
  readonly branch: Branch;
};

/** A linear run of WAL entries. A second successor of the same entry begins another branch. */
export type Branch = {
  readonly parent: Branch | undefined;
  /** The index of the parent's WAL entry after which this branch begins. */
  readonly fork: number;
  tip: number;
};

/** The position and state of one generation of a ledger on a disk. */
export type LedgerState = {
  readonly generation: number;
  head: Head;
  oldest: number;
  repairing: boolean;
  /** The ledger itself has marked its data as damaged. */
  damaged: boolean;
  /** A mixture of two states was accepted as the data, by force. */
  mixture: boolean;
};

export type Commit = {
  readonly disk: SimDisk;
  readonly generation: number;
  /** WAL entries in this commit, in order. */
  readonly records: readonly Fact[];
  /** Those of them that no disk had before. */
  readonly fresh: readonly Fact[];
  readonly before: LedgerState | undefined;
  readonly after: LedgerState;
  readonly writes: readonly Write[];
  /** Whether this generation is the one in use. */
  readonly current: boolean;
};

export type HistoryWatch = {
  committed(commit: Commit): void;
  /** A row of the data in use was deleted, and no head in the same commit accounts for it. */
  erased(disk: SimDisk, key: string): void;
  /** Another generation became the one in use. */
  switched(disk: SimDisk, from: LedgerState | undefined, to: LedgerState): void;
};

export class History {
  readonly records: Map<string, Fact> = new Map();
  /** The same entries, in the order in which they were first seen. */
  readonly facts: Fact[] = [];
  /** WAL entries that touched a key, in the order in which they were first seen. */
  readonly byKey: Map<string, Fact[]> = new Map();
  /** The Merkle root after each WAL entry, as stored by the first disk that reached it. */
  readonly roots: Map<string, string> = new Map();
  readonly #generations = new Map<string, Map<number, LedgerState>>();
  readonly #current = new Map<string, number>();
  /** The last WAL entry of the snapshot that each disk is restoring in place. */
  readonly #restoring = new Map<string, Fact | undefined>();
  /** The last consistent head of each disk. */
  readonly #whole = new Map<string, Fact>();
  /** By the hash of its last WAL entry: when a disk last gave up a history, or went on from it as a copy. */
  readonly #ended = new Map<string, number>();
  readonly #watch: HistoryWatch;
  readonly #now: () => number;

  constructor(watch: HistoryWatch, now: () => number) {
    this.#watch = watch;
    this.#now = now;
  }

  /** Returns the position of a disk's active generation, or undefined if the disk is empty. */
  standing(disk: string): LedgerState | undefined {
    const generation = this.#current.get(disk);
    return generation === undefined ? undefined : this.#generations.get(disk)?.get(generation);
  }

  /** Returns the last WAL entry of each history that a disk has given up, with the time, and of each that a disk has now. */
  ends(): readonly { readonly hash: string; readonly time?: number }[] {
    return [
      ...this.#ended.entries().map(([hash, time]) => ({ hash, time })),
      ...this.#whole.values().map(({ hash }) => ({ hash })),
    ];
  }

  /** Returns the positions of all generations written on a disk since it was opened, oldest first. */
  standings(disk: string): readonly LedgerState[] {
    return [...(this.#generations.get(disk) ?? new Map<number, LedgerState>()).values()].sort(
      (a, b) => a.generation - b.generation,
    );
  }

  /**
   * Notes a restore in place, whose WAL continues from a random hash. For `holds`, its first entry follows the snapshot's entry
   * `hash`.
   */
  restores(disk: string, hash: string): void {
    this.#restoring.set(disk, this.records.get(hash));
  }

  /** Reads a disk whose content was there before the world began, or was replaced. */
  scan(disk: SimDisk): void {
    this.#generations.delete(disk.name);
    this.#current.delete(disk.name);
    const heads: Write[] = [];
    for (const [key, value] of disk.rows.entries('', undefined)) {
      const log = logRowOf(key);
      if (log !== undefined) this.#take(disk, value);
      else if (headRowOf(key) !== undefined || key === 'current') heads.push({ key, value });
    }
    for (const { key, value } of heads) {
      const generation = headRowOf(key);
      if (generation !== undefined && value !== undefined) this.#stand(disk, generation, value);
      else if (value !== undefined) this.#current.set(disk.name, generationIn(value));
    }
    const standing = this.standing(disk.name);
    if (standing !== undefined && !this.roots.has(standing.head.hash)) {
      this.roots.set(standing.head.hash, standing.head.root);
    }
  }

  committed(disk: SimDisk, writes: readonly Write[]): void {
    const records = new Map<number, Fact[]>();
    const fresh = new Set<Fact>();
    const befores = new Map<number, LedgerState | undefined>();
    let pointer: number | undefined;
    for (const { key, value } of writes) {
      if (value === undefined) {
        // The number of a deleted generation may be used again.
        this.#generations.get(disk.name)?.delete(headRowOf(key) ?? 0);
        continue;
      }
      const log = logRowOf(key);
      if (log !== undefined) {
        const { fact, isNew } = this.#take(disk, value);
        records.getOrInsert(log, []).push(fact);
        if (isNew) fresh.add(fact);
        continue;
      }
      const head = headRowOf(key);
      if (head !== undefined) befores.set(head, this.#stand(disk, head, value));
      else if (key === 'current') pointer = generationIn(value);
    }
    const used = this.#current.get(disk.name);
    const gone = writes.find(
      ({ key, value }) =>
        value === undefined && (key.startsWith(`g/${used}/data/`) || key.startsWith(`g/${used}/head`)),
    );
    if (gone !== undefined && used !== undefined && !befores.has(used)) this.#watch.erased(disk, gone.key);
    const from = this.standing(disk.name);
    if (pointer !== undefined) this.#current.set(disk.name, pointer);
    for (const generation of new Set([...befores.keys(), ...records.keys()])) {
      const after = this.#generations.get(disk.name)?.get(generation);
      if (after === undefined) continue;
      const before = befores.get(generation);
      const ordered = (records.get(generation) ?? []).sort((a, b) => a.index - b.index);
      const current = this.#current.get(disk.name) === generation;
      const freshHere = ordered.filter((fact) => fresh.has(fact));
      this.#watch.committed({
        disk,
        generation,
        records: ordered,
        fresh: freshHere,
        before,
        after,
        writes,
        current,
      });
    }
    const to = this.standing(disk.name);
    if (to !== undefined && !to.repairing) this.#moveTo(disk, to.head);
    if (pointer !== undefined && to !== undefined && to !== from) this.#watch.switched(disk, from, to);
  }

  /** Hashes of the WAL entries from the first up to `hash`, by index - 1; those that no disk ever had are missing. */
  chain(hash: string): readonly string[] {
    const out: string[] = [];
    for (let fact = this.records.get(hash); fact !== undefined;) {
      out[fact.index - 1] = fact.hash;
      fact = this.records.get(fact.record.previousHash);
    }
    return out;
  }

  /** The name under which `byKey` knows a key. */
  named(key: string): string {
    return shortKey(key);
  }

  /** Whether the history that ends at `head` contains the WAL entry `fact`. */
  holds(head: Pick<Head, 'hash'>, fact: Fact): boolean {
    const last = this.records.get(head.hash);
    if (last === undefined || fact.index > last.index) return false;
    let upTo = last.index;
    for (let at: Branch | undefined = last.branch; at !== undefined; at = at.parent) {
      if (at === fact.branch) return fact.index <= upTo;
      upTo = Math.min(upTo, at.fork);
    }
    return false;
  }

  /** Index of the last WAL entry that two histories share. */
  fork(a: Head, b: Head): number {
    const one = this.chain(a.hash);
    const other = this.chain(b.hash);
    let index = Math.min(one.length, other.length);
    while (index > 0 && one[index - 1] !== other[index - 1]) index -= 1;
    return index;
  }

  /** The epochs of the history that ends at `head`. */
  epochs(head: Head): readonly Epoch[] {
    for (let fact = this.records.get(head.hash); fact !== undefined;) {
      const op = fact.record.ops.find(({ key }) => key === EPOCHS_KEY);
      if (op?.value !== undefined) return JSON.parse(text(op.value)) as Epoch[];
      fact = this.records.get(fact.record.previousHash);
    }
    return [];
  }

  #moveTo(disk: SimDisk, head: Head): void {
    const [before, fact] = [this.#whole.get(disk.name), this.records.get(head.hash)];
    if (before !== undefined && !this.holds(head, before)) this.#ended.set(before.hash, this.#now());
    if (fact === undefined) this.#whole.delete(disk.name);
    else this.#whole.set(disk.name, fact);
  }

  #take(disk: SimDisk, row: Bytes): { readonly fact: Fact; readonly isNew: boolean } {
    const hash = toHex(row.subarray(row.length - HASH_BYTES));
    const known = this.records.get(hash);
    if (known !== undefined) return { fact: known, isNew: false };
    const bytes = row.slice(0, row.length - HASH_BYTES);
    const record = decodeRecord(bytes);
    const { index } = record;
    const before = this.records.get(record.previousHash);
    const goesOn = before !== undefined && before.branch.tip === before.index;
    const parent = before ?? this.#restoring.get(disk.name);
    const branch: Branch = goesOn
      ? before.branch
      : { parent: parent?.branch, fork: parent?.index ?? 0, tip: index };
    branch.tip = index;
    const fact = { hash, record, bytes, origin: disk.name, time: this.#now(), index, branch };
    this.records.set(hash, fact);
    this.facts.push(fact);
    for (const op of record.ops) {
      if (op.key === COPY_KEY && op.value !== undefined) this.#ended.set(record.previousHash, fact.time);
      this.byKey.getOrInsert(shortKey(op.key), []).push(fact);
    }
    return { fact, isNew: true };
  }

  /** Stores the position in a head row, and returns the previous one. */
  #stand(disk: SimDisk, generation: number, row: Bytes): LedgerState | undefined {
    const document = JSON.parse(text(row.subarray(HASH_BYTES))) as Pick<
      LedgerState,
      'head' | 'oldest' | 'repairing' | 'damaged'
    >;
    const generations = this.#generations.getOrInsertComputed(disk.name, () => new Map());
    const before = generations.get(generation);
    const { head, oldest, repairing, damaged } = document;
    const mixture = before?.mixture === true && before.head.hash === head.hash;
    generations.set(generation, { generation, head, oldest, repairing, damaged, mixture });
    return before;
  }
}

/** Entries of the mounts are known by their path alone: `kv:v1/<path>`. */
export function shortKey(key: string): string {
  return /^(shared|local)\/logical\//.test(key) ? `kv:${key.slice(key.indexOf('/', 15) + 1)}` : key;
}

function logRowOf(key: string): number | undefined {
  const found = /^g\/(\d+)\/log\//.exec(key);
  return found === null ? undefined : Number(found[1]);
}

function headRowOf(key: string): number | undefined {
  const found = /^g\/(\d+)\/head$/.exec(key);
  return found === null ? undefined : Number(found[1]);
}

function generationIn(row: Bytes): number {
  return (JSON.parse(text(row.subarray(HASH_BYTES))) as { generation: number }).generation;
}
