/**
 * The Merkle index of one key class as a checkpoint left it: a directory, and pages in a file that only grows. It never changes,
 * so every trie that was made of it stays whole, and other threads read it without a lock.
 *
 * Entries that were read stay in flat shared memory, as far as they are within its budget.
 */
import { type Bytes, EMPTY } from '../../base/bytes.ts';
import { DamagedData } from '../../storage/engine.ts';
import type { VolumeFile } from '../../storage/volume.ts';
import { ENTRY_BYTES, position, type StoredLeaves, valueHashIn } from '../trie.ts';
import type { Directory } from './directory.ts';
import { keysIn } from './page.ts';

/** For each key class. It holds the index of 250,000 secrets whole. */
const RESIDENT_BYTES_MAX: number = 32 * 1024 * 1024;

/** The data may be intact, and the ledger rebuilds the index from it. */
export class DamagedPage extends DamagedData {
  constructor(cause?: unknown) {
    super('a page of the Merkle tree is damaged', cause);
  }
}

export type PagesParts = {
  readonly directory: Directory;
  readonly file: Pick<VolumeFile, 'read' | 'readNow'>;
  readonly checksum: (bytes: Bytes) => number;
  readonly onDamage: () => void;
};

export class Pages implements StoredLeaves {
  readonly directory: Directory;
  /** One flag for each slot, then the first entries in the order of their slots. Only a set flag makes its entries valid. */
  readonly resident: Bytes;
  /** V8 does not count shared memory, and would keep that of many old checkpoints. It counts this, whose pages are never touched. */
  readonly weight: ArrayBuffer;
  readonly #parts: PagesParts;

  /** `resident` is that of the same pages in another thread. */
  constructor(parts: PagesParts, resident?: Bytes) {
    const { directory } = parts;
    const bytes = Math.min(directory.count(0, 0) * ENTRY_BYTES, RESIDENT_BYTES_MAX);
    this.directory = directory;
    this.resident = resident ?? new Uint8Array(new SharedArrayBuffer(directory.slots + bytes));
    this.weight = new ArrayBuffer(directory.bytes.length + bytes);
    this.#parts = parts;
  }

  get depth(): number {
    return this.directory.depth;
  }

  count(depth: number, prefix: number): number {
    return this.directory.count(depth, prefix);
  }

  hashes(depth: number, prefix: number, count?: number): Bytes {
    return this.directory.hashes(depth, prefix, count);
  }

  entries(depth: number, prefix: number): Bytes {
    if (depth === this.depth) return this.#entriesNow(prefix);
    const entries = new Uint8Array(this.count(depth, prefix) * ENTRY_BYTES);
    const span = this.directory.span(depth);
    for (let [slot, at] = [prefix * span, 0]; at < entries.length; slot++) {
      const part = this.#entriesNow(slot);
      entries.set(part, at);
      at += part.length;
    }
    return entries;
  }

  lookup(keyHash: Bytes): Bytes | undefined {
    return valueHashIn(this.#entriesNow(this.directory.slotOf(keyHash)), keyHash);
  }

  async find(keyHash: Bytes): Promise<Bytes | undefined> {
    const slot = this.directory.slotOf(keyHash);
    const entries = this.#kept(slot) ?? this.#keep(slot, await this.#read(slot, this.#entryBytes(slot)));
    return valueHashIn(entries, keyHash);
  }

  async keyOf(keyHash: Bytes): Promise<Bytes | undefined> {
    const { entries, keys } = await this.page(this.directory.slotOf(keyHash));
    return keys[position(entries, keyHash)];
  }

  /** From the file. */
  async page(slot: number): Promise<{ readonly entries: Bytes; readonly keys: readonly Bytes[] }> {
    const count = this.count(this.depth, slot);
    if (count === 0) return { entries: EMPTY, keys: [] };
    const page = await this.storedPage(slot);
    const entries = this.#checked(slot, page.subarray(0, count * ENTRY_BYTES));
    return { entries, keys: keysIn(page, count, this.#parts.checksum) ?? this.#damaged() };
  }

  /** Unchecked. */
  storedPage(slot: number): Promise<Bytes> {
    return this.#read(slot, this.directory.lengths[slot] as number);
  }

  #entriesNow(slot: number): Bytes {
    const kept = this.#kept(slot);
    if (kept !== undefined) return kept;
    let stored: Bytes;
    try {
      stored = this.#parts.file.readNow(this.directory.offsets[slot] as number, this.#entryBytes(slot));
    } catch (error) {
      return this.#damaged(error);
    }
    return this.#keep(slot, stored);
  }

  #read(slot: number, length: number): Promise<Bytes> {
    return this.#parts.file
      .read(this.directory.offsets[slot] as number, length)
      .catch((error: unknown) => this.#damaged(error));
  }

  #kept(slot: number): Bytes | undefined {
    const length = this.#entryBytes(slot);
    if (length === 0) return EMPTY;
    const at = this.#placeOf(slot);
    return Atomics.load(this.resident, slot) === 1 ? this.resident.subarray(at, at + length) : undefined;
  }

  /** Two threads that do this at once write the same bytes. */
  #keep(slot: number, stored: Bytes): Bytes {
    const entries = this.#checked(slot, stored);
    const at = this.#placeOf(slot);
    if (at + entries.length <= this.resident.length) {
      this.resident.set(entries, at);
      Atomics.store(this.resident, slot, 1);
    }
    return entries;
  }

  #checked(slot: number, entries: Bytes): Bytes {
    const isWhole =
      entries.length === this.#entryBytes(slot) &&
      this.#parts.checksum(entries) === this.directory.checksums[slot];
    return isWhole ? entries : this.#damaged();
  }

  #entryBytes(slot: number): number {
    return this.count(this.depth, slot) * ENTRY_BYTES;
  }

  #placeOf(slot: number): number {
    return this.directory.slots + (this.directory.starts[slot] as number) * ENTRY_BYTES;
  }

  #damaged(cause?: unknown): never {
    this.#parts.onDamage();
    throw new DamagedPage(cause);
  }
}
