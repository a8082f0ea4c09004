/** Writes a trie as pages behind the end of a file, and makes their directory. What is stored there already is not written again. */
import { type Bytes, concat } from '../../base/bytes.ts';
import type { Pace } from '../../base/pace.ts';
import type { VolumeFile } from '../../storage/volume.ts';
import { ENTRY_BYTES, partsOf, type Trie } from '../trie.ts';
import { Directory } from './directory.ts';
import { encodePage } from './page.ts';
import type { Pages } from './pages.ts';

/** Gives the keys of one page's entries. It is asked in the order of the key hashes. */
export type KeySource = (entries: Bytes) => Promise<readonly Bytes[]>;

/** `size` is where the next page goes. */
export type PageFile = { readonly name: string; readonly file: VolumeFile; size: number };

const WRITE_BYTES: number = 256 * 1024;
/** The kernel would otherwise write a large file all at once, while commits wait for their syncs. */
const SYNC_BYTES: number = 8 * 1024 * 1024;

export type PageWork = {
  readonly trie: Trie;
  readonly depth: number;
  readonly target: PageFile;
  /** The stored parts of the trie are of these pages. `isInTarget` says that they need not be copied. */
  readonly before: { readonly pages: Pages; readonly isInTarget: boolean } | undefined;
  readonly keysOf: KeySource;
  readonly sha256: (message: Bytes) => Bytes;
  readonly checksum: (bytes: Bytes) => number;
  readonly pace: Pace;
};

export class PageWriter {
  readonly #work: PageWork;
  readonly #directory: Directory;
  #waiting: Bytes[] = [];
  #waitingBytes = 0;
  #unsyncedBytes = 0;

  constructor(work: PageWork) {
    this.#work = work;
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
      if (part.kind === 'entries') await this.#addEntries(part.entries, first, filled);
      else if (before?.isInTarget) this.#keepPages(before.pages.directory, part.depth, part.prefix);
      else if (before !== undefined) await this.#copyPages(before.pages, part.depth, part.prefix);
      if (++parts % 64 === 0) await pace();
    }
    starts.fill(starts[filled] as number, filled);
    await this.#flush();
    await target.file.sync();
    return directory;
  }

  async #addEntries(entries: Bytes, first: number, end: number): Promise<void> {
    const { keysOf, checksum } = this.#work;
    const directory = this.#directory;
    for (let [slot, at] = [first, 0]; slot < end; slot++) {
      const from = at;
      while (at < entries.length && directory.slotOf(entries, at) === slot) at += ENTRY_BYTES;
      directory.starts[slot + 1] = (directory.starts[slot] as number) + (at - from) / ENTRY_BYTES;
      if (at === from) continue;
      const ofSlot = entries.subarray(from, at);
      directory.checksums[slot] = checksum(ofSlot);
      await this.#add(slot, encodePage(ofSlot, await keysOf(ofSlot), checksum));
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
      if (pages.count(pages.depth, slot) > 0) await this.#add(slot, await pages.storedPage(slot));
    }
  }

  #add(slot: number, page: Bytes): Promise<void> | undefined {
    this.#directory.offsets[slot] = this.#work.target.size + this.#waitingBytes;
    this.#directory.lengths[slot] = page.length;
    this.#waiting.push(page);
    this.#waitingBytes += page.length;
    return this.#waitingBytes >= WRITE_BYTES ? this.#flush() : undefined;
  }

  async #flush(): Promise<void> {
    const { target, pace } = this.#work;
    const bytes = concat(...this.#waiting);
    [this.#waiting, this.#waitingBytes] = [[], 0];
    await pace();
    await target.file.write(target.size, bytes);
    target.size += bytes.length;
    this.#unsyncedBytes += bytes.length;
    if (this.#unsyncedBytes < SYNC_BYTES) return;
    this.#unsyncedBytes = 0;
    await target.file.sync();
  }
}
