/**
 * The Merkle index of one key class as a checkpoint left it: pages in an append-only file, and a directory that locates the page
 * of each slot (key hash prefix). It never changes, so every trie that was built on it stays valid, and other threads read it
 * without a lock.
 *
 * Entries that were read stay in flat shared memory, as far as they are within its budget.
 */
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import type { Pace } from '../../../base/pace.ts';
import { DamagedData } from '../../engine/engine.ts';
import type { VolumeFile } from '../../engine/volume.ts';
import { ENTRY_BYTES, type StoredLeaves, valueHashIn } from '../merkle/trie.ts';
import type { Directory } from './directory.ts';
import { hasWholeKeys, PageCursor, withCapacity } from './page.ts';

/** The budget for each key class. It holds the whole index of 250,000 secrets. */
const RESIDENT_BYTES_MAX: number = 32 * 1024 * 1024;

/** Pages that are read together, and that are encoded or checked in one step. */
export const BATCH_PAGES = 256;
export const STEP_PAGES = 16;
/** Reading a gap of this size between two pages is cheaper than another read. */
const GAP_BYTES_MAX: number = 32 * 1024;
/** The sync of a commit may have to queue behind these. */
const PARALLEL_READS_MAX = 16;

/** A range of the file, and the slots whose pages are read from it. */
type Extent = { readonly offset: number; end: number; readonly slots: number[] };

/** A buffer that successive `readPages` calls reuse, so that a checkpoint leaves no garbage for each page. */
export type ReadBuffer = { bytes: Bytes };

/** A page of the Merkle index is damaged. The data may be intact, and the ledger rebuilds the index from it. */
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
  /**
   * V8 does not count shared memory, and would keep that of many old checkpoints. It does count this buffer, whose memory is
   * never touched.
   */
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

  /** An edit or a scan reads a page once, so this keeps none in memory. */
  entries(depth: number, prefix: number, buffer?: Bytes): Bytes {
    if (depth === this.depth) return this.#entriesNow(prefix, buffer);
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
    const slot = this.directory.slotOf(keyHash);
    return valueHashIn(this.#kept(slot) ?? this.#keep(slot, this.#readNow(slot)), keyHash);
  }

  async find(keyHash: Bytes): Promise<Bytes | undefined> {
    const slot = this.directory.slotOf(keyHash);
    const entries =
      this.#kept(slot) ??
      this.#keep(slot, await this.#read(this.directory.offsets[slot] as number, this.#entryBytes(slot)));
    return valueHashIn(entries, keyHash);
  }

  async keyOf(keyHash: Bytes): Promise<Bytes | undefined> {
    const slot = this.directory.slotOf(keyHash);
    const cursor = new PageCursor();
    this.open(cursor, slot, (await this.readPages([slot])).get(slot));
    return cursor.seek(keyHash) ? cursor.key() : undefined;
  }

  /** Reads the pages of those slots that have one, without checking them. Neighbors in the file share a read. */
  async readPages(
    slots: readonly number[],
    buffer: ReadBuffer = { bytes: EMPTY },
  ): Promise<ReadonlyMap<number, Bytes>> {
    const { offsets, lengths } = this.directory;
    const pages = new Map<number, Bytes>();
    const extents = this.#extentsOf(slots);
    let free = extents.reduce((sum, { offset, end }) => sum + end - offset, 0);
    buffer.bytes = withCapacity(buffer.bytes, free);
    const read = async (extent: Extent) => {
      const length = extent.end - extent.offset;
      free -= length;
      const bytes = await this.#read(extent.offset, length, buffer.bytes.subarray(free));
      for (const slot of extent.slots) {
        const at = (offsets[slot] as number) - extent.offset;
        pages.set(slot, bytes.subarray(at, at + (lengths[slot] as number)));
      }
    };
    while (extents.length > 0) await Promise.all(extents.splice(0, PARALLEL_READS_MAX).map(read));
    return pages;
  }

  /** Checks what `readPages` gave for `slot`, and puts `cursor` before its first entry. */
  open(cursor: PageCursor, slot: number, page: Bytes = EMPTY): void {
    const count = this.count(this.depth, slot);
    if (count > 0) {
      this.#checked(slot, page.subarray(0, count * ENTRY_BYTES));
      if (!hasWholeKeys(page, count, this.#parts.checksum)) this.#damaged();
    }
    cursor.open(page, count);
  }

  /** The slots whose pages differ from their checksums, or whose keys are not those of their entries. */
  async damagedSlots(sha256: (message: Bytes) => Bytes, pace: Pace): Promise<readonly number[]> {
    const cursor = new PageCursor();
    const damaged: number[] = [];
    const length = Math.min(BATCH_PAGES, this.directory.slots);
    for (let first = 0; first < this.directory.slots; first += length) {
      const slots = Array.from({ length }, (_, at) => first + at);
      const pages = await this.readPages(slots).catch(unlessDamaged);
      for (const slot of slots) {
        try {
          this.open(cursor, slot, pages?.get(slot));
          if (!cursor.keysMatch(sha256)) damaged.push(slot);
        } catch (error) {
          unlessDamaged(error);
          damaged.push(slot);
        }
        if (slot % STEP_PAGES === 0) await pace();
      }
    }
    return damaged;
  }

  #extentsOf(slots: readonly number[]): Extent[] {
    const { offsets, lengths } = this.directory;
    const extents: Extent[] = [];
    const filled = slots.filter((slot) => this.count(this.depth, slot) > 0);
    for (const slot of filled.sort((a, b) => (offsets[a] as number) - (offsets[b] as number))) {
      const offset = offsets[slot] as number;
      const end = offset + (lengths[slot] as number);
      const last = extents.at(-1);
      if (last === undefined || offset - last.end > GAP_BYTES_MAX)
        extents.push({ offset, end, slots: [slot] });
      else {
        last.end = end;
        last.slots.push(slot);
      }
    }
    return extents;
  }

  #entriesNow(slot: number, buffer?: Bytes): Bytes {
    return this.#kept(slot) ?? this.#checked(slot, this.#readNow(slot, buffer));
  }

  #readNow(slot: number, buffer?: Bytes): Bytes {
    try {
      return this.#parts.file.readNow(this.directory.offsets[slot] as number, this.#entryBytes(slot), buffer);
    } catch (error) {
      return this.#damaged(error);
    }
  }

  #read(offset: number, length: number, buffer?: Bytes): Promise<Bytes> {
    return this.#parts.file.read(offset, length, buffer).catch((error: unknown) => this.#damaged(error));
  }

  #kept(slot: number): Bytes | undefined {
    const length = this.#entryBytes(slot);
    if (length === 0) return EMPTY;
    const at = this.#offsetOf(slot);
    return Atomics.load(this.resident, slot) === 1 ? this.resident.subarray(at, at + length) : undefined;
  }

  /** Two threads that do this at once write the same bytes. */
  #keep(slot: number, stored: Bytes): Bytes {
    const entries = this.#checked(slot, stored);
    const at = this.#offsetOf(slot);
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

  #offsetOf(slot: number): number {
    return this.directory.slots + (this.directory.starts[slot] as number) * ENTRY_BYTES;
  }

  #damaged(cause?: unknown): never {
    this.#parts.onDamage();
    throw new DamagedPage(cause);
  }
}

function unlessDamaged(error: unknown): undefined {
  if (error instanceof DamagedPage) return undefined;
  throw error;
}
