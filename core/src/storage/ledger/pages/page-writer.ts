/**
 * Appends a Merkle trie to a file as pages, and builds their directory. A page holds the entries of one slot, which is a prefix
 * of `depth` hex digits of the key hash. The directory has each page's position and hash. Pages that are already in the file are
 * not written again.
 */
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import type { Pace } from '../../../base/pace.ts';
import type { VolumeFile } from '../../engine/volume.ts';
import { ENTRY_BYTES, partsOf, type Trie } from '../merkle/trie.ts';
import { Directory } from './directory.ts';
import { PageEncoder } from './page.ts';
import type { PageKeys } from './page-keys.ts';
import { BATCH_PAGES, type Pages, type ReadBuffer, STEP_PAGES } from './pages.ts';

/** `size` is where the next page goes. */
export type PageFile = { readonly name: string; readonly file: VolumeFile; size: number };
export type PagedClass = { readonly pages: Pages; readonly file: PageFile };

const WRITE_BYTES: number = 256 * 1024;
/** The kernel would otherwise write a large file all at once, while commits wait for their syncs. */
const SYNC_BYTES: number = 8 * 1024 * 1024;

export type PageWork = {
  readonly trie: Trie;
  readonly depth: number;
  readonly target: PageFile;
  /**
   * The pages of the previous checkpoint, to which the unchanged ('stored') parts of the trie refer. `isInTarget` means that they
   * are in the target file, and need not be copied.
   */
  readonly before: { readonly pages: Pages; readonly isInTarget: boolean } | undefined;
  readonly keys: PageKeys;
  readonly sha256: (message: Bytes) => Bytes;
  readonly checksum: (bytes: Bytes) => number;
  readonly pace: Pace;
};

export class PageWriter {
  readonly #work: PageWork;
  readonly #directory: Directory;
  readonly #encoder: PageEncoder;
  /** The pages that are written next, by slot: the entries of a changed one, undefined for one that is copied. */
  #batch = new Map<number, Bytes | undefined>();
  readonly #copied: ReadBuffer = { bytes: EMPTY };
  #unsyncedBytes = 0;

  constructor(work: PageWork) {
    this.#work = work;
    this.#encoder = new PageEncoder(work.checksum);
    this.#directory = new Directory(work.depth);
  }

  /** Resolves when the pages are durable. */
  async write(): Promise<Directory> {
    const { trie, depth, before, sha256, pace, target } = this.#work;
    const directory = this.#directory;
    const { starts } = directory;
    const reused = before?.pages.depth === depth ? before.pages : undefined;
    let filled = 0;
    let parts = 0;
    for (const part of partsOf(trie, depth, reused, sha256)) {
      directory.hashes(part.depth, part.prefix).set(part.hash);
      if (part.kind === 'inner') continue;
      const span = directory.span(part.depth);
      const first = part.prefix * span;
      starts.fill(starts[filled] as number, filled, first + 1);
      filled = first + span;
      if (part.kind === 'entries') this.#addEntries(part.entries, first, filled);
      else if (before?.isInTarget) this.#keepPages(before.pages.directory, part.depth, part.prefix);
      else if (before !== undefined) await this.#copyPages(before.pages, part.depth, part.prefix);
      if (this.#batch.size >= BATCH_PAGES) await this.#writeBatch();
      if (++parts % 64 === 0) await pace();
    }
    starts.fill(starts[filled] as number, filled);
    await this.#writeBatch();
    await this.#flush();
    await target.file.sync();
    return directory;
  }

  #addEntries(entries: Bytes, first: number, end: number): void {
    const directory = this.#directory;
    for (let slot = first, at = 0; slot < end; slot++) {
      const from = at;
      while (at < entries.length && directory.slotOf(entries, at) === slot) at += ENTRY_BYTES;
      directory.starts[slot + 1] = (directory.starts[slot] as number) + (at - from) / ENTRY_BYTES;
      if (at > from) this.#batch.set(slot, entries.subarray(from, at));
    }
  }

  #keepPages(old: Directory, depth: number, prefix: number): void {
    const directory = this.#directory;
    const span = directory.span(depth);
    const first = prefix * span;
    const shift = (directory.starts[first] as number) - (old.starts[first] as number);
    for (let slot = first; slot < first + span; slot++) {
      directory.offsets[slot] = old.offsets[slot] as number;
      directory.lengths[slot] = old.lengths[slot] as number;
      directory.checksums[slot] = old.checksums[slot] as number;
      directory.starts[slot + 1] = (old.starts[slot + 1] as number) + shift;
    }
    for (let below = depth + 1, count = 16; below <= directory.depth; below++, count *= 16)
      directory.hashes(below, prefix * count, count).set(old.hashes(below, prefix * count, count));
  }

  async #copyPages(pages: Pages, depth: number, prefix: number): Promise<void> {
    this.#keepPages(pages.directory, depth, prefix);
    const span = this.#directory.span(depth);
    for (let slot = prefix * span; slot < (prefix + 1) * span; slot++) {
      if (pages.count(pages.depth, slot) > 0) this.#batch.set(slot, undefined);
      if (this.#batch.size >= BATCH_PAGES) await this.#writeBatch();
    }
  }

  async #writeBatch(): Promise<void> {
    const { before, keys, checksum, target, pace } = this.#work;
    const { offsets, lengths, checksums } = this.#directory;
    const [batch, encoder] = [this.#batch, this.#encoder];
    this.#batch = new Map();
    const copied = await before?.pages.readPages(
      [...batch.keys()].filter((slot) => batch.get(slot) === undefined),
      this.#copied,
    );
    const addKeys = await keys(
      [...batch.values()].filter((entries) => entries !== undefined),
      pace,
    );
    let count = 0;
    for (const [slot, entries] of batch) {
      const start = encoder.length;
      encoder.add(entries ?? copied?.get(slot) ?? EMPTY);
      if (entries !== undefined) {
        checksums[slot] = checksum(entries);
        addKeys(entries, encoder);
        encoder.endKeys();
      }
      offsets[slot] = target.size + start;
      lengths[slot] = encoder.length - start;
      if (++count % STEP_PAGES === 0) await pace();
    }
    if (encoder.length >= WRITE_BYTES) await this.#flush();
  }

  async #flush(): Promise<void> {
    const { target, pace } = this.#work;
    const bytes = this.#encoder.take();
    await pace();
    await target.file.write(target.size, bytes);
    target.size += bytes.length;
    this.#unsyncedBytes += bytes.length;
    if (this.#unsyncedBytes < SYNC_BYTES) return;
    this.#unsyncedBytes = 0;
    await target.file.sync();
  }
}
