/**
 * The on-disk Merkle index of the embedded store. A checkpoint writes the changes since the last one to page files, one for each
 * replicated key class, and records its WAL position. A page holds the entries with one key hash prefix, and a directory locates
 * the pages. Until the next checkpoint the new keys are kept here, and changed keys are marked for the threads that read the
 * pages.
 */
import { type Bytes, text, toHex } from '../../../base/bytes.ts';
import { Mutex } from '../../../base/mutex.ts';
import type { Pace } from '../../../base/pace.ts';
import { Spread } from '../../../base/spread.ts';
import { type Key, NoFreeSpace, type Write } from '../../engine/engine.ts';
import type { GenerationFolder, WalPosition } from '../../engine/volume.ts';
import type { LedgerEnv } from '../env.ts';
import { readChecked, writeChecked } from '../folder/checked-file.ts';
import { WAL_START } from '../folder/segments.ts';
import { REPLICATED_CLASSES, type ReplicatedClass, type Tries } from '../merkle/classes.ts';
import { EMPTY_TRIE, storedTrie, type Trie } from '../merkle/trie.ts';
import { DEPTH_MAX, Directory } from './directory.ts';
import { NewKeys } from './new-keys.ts';
import type { KeySource, PageKeys } from './page-keys.ts';
import { keptKeys, listedKeys } from './page-keys.ts';
import { type PagedClass, type PageFile, type PageWork, PageWriter } from './page-writer.ts';
import { DamagedPage, Pages } from './pages.ts';
import { CHANGES_MAX, SLACK_CHANGES } from './schedule.ts';
import { Marks, type SharedIndex, sharedClass } from './shared-index.ts';

export type PagedClasses = Readonly<Record<ReplicatedClass, PagedClass>>;

type IndexDocument = { readonly position: WalPosition } & Readonly<
  Record<ReplicatedClass, { readonly file: string; readonly size: number; readonly depth: number }>
>;

const SEGMENTS_MAX = 4;
/** A file is rewritten when its garbage exceeds both this size and half of the file. */
const GARBAGE_BYTES_MIN: number = 16 * 1024 * 1024;
/** Approximate size of an entry with its key. */
const PAGED_ENTRY_BYTES = 160;
const PAGE_FILE = /^pages-[a-z]+-(\d+)$/;

export class PagedIndex {
  /** Called when a page is found damaged. */
  onDamage: (() => void) | undefined;
  /** Throttles the work of `inBackground`. */
  readonly spread: Spread = new Spread();
  readonly #mutex = new Mutex();
  readonly #folder: GenerationFolder;
  readonly #env: Pick<LedgerEnv, 'crypto' | 'clock' | 'timers'>;
  readonly #sha256 = (message: Bytes): Bytes => this.#env.crypto.sha256(message);
  readonly #checksum = (bytes: Bytes): number => this.#folder.volume.checksum(bytes);
  /** Undefined before the first checkpoint. */
  #stored: PagedClasses | undefined;
  #position = WAL_START;
  /** The keys that no page has. A checkpoint that begins adds a table, and one that ends drops those before. */
  #newKeys: NewKeys[] = [new NewKeys()];
  /** The marks of changed keys: for the pages in use, if other threads may read them, and for the pages being written. */
  #marks: Marks | undefined = new Marks();
  #nextMarks: Marks | undefined;
  #changes = 0;
  /** Those of `#changes` that came before the last checkpoint began. */
  #changesBefore = 0;
  #mustRewrite = false;
  /** New files that no checkpoint has yet. */
  readonly #unused = new Set<PageFile>();
  #lastFile = 0;
  #isClosed = false;

  constructor(folder: GenerationFolder, env: Pick<LedgerEnv, 'crypto' | 'clock' | 'timers'>) {
    this.#folder = folder;
    this.#env = env;
    folder.retain(WAL_START);
  }

  get stored(): PagedClasses | undefined {
    return this.#stored;
  }

  /** Entries written since the last checkpoint. */
  get changes(): number {
    return this.#changes;
  }

  get isDue(): boolean {
    return this.#changes >= CHANGES_MAX || this.isOverdue;
  }

  /** Whether a start after a crash would have to read a long WAL. */
  get isOverdue(): boolean {
    return this.#folder.position().segment - this.#position.segment >= SEGMENTS_MAX;
  }

  /** Whether the next checkpoint is due while the current one is still running. */
  get isOutrun(): boolean {
    return this.#nextMarks !== undefined && this.#changes - this.#changesBefore >= CHANGES_MAX;
  }

  /** Whether the running checkpoint may be throttled. */
  get hasSlack(): boolean {
    return this.#changes < CHANGES_MAX + SLACK_CHANGES && !this.isOverdue;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Runs one checkpoint, rebuild or export at a time. The files of one that fails are removed. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    return this.spread.hurry(this.inBackground(work));
  }

  /** Like `exclusively`, for work that no caller waits for. */
  inBackground<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.run(() => work().finally(() => this.#removeUnused()));
  }

  /** Opens the last checkpoint, and gives the writes since. Undefined when the WAL lacks some; Fault when a file is damaged. */
  async load(): Promise<AsyncIterable<readonly Write[]> | undefined> {
    const names = await this.#folder.volume.list(this.#folder.path);
    this.#lastFile = Math.max(0, ...names.map((name) => Number(PAGE_FILE.exec(name)?.[1] ?? 0)));
    await this.#loadCheckpoint();
    await this.removeOldFiles();
    return this.#folder.changesSince(this.#position);
  }

  /** Called before an entry is written or deleted. `newKey` is its key, unless the index already has it. */
  note(keyHash: Bytes, newKey: Bytes | undefined): void {
    this.#marks?.mark(keyHash);
    this.#nextMarks?.mark(keyHash);
    if (newKey !== undefined) this.#newKeys.at(-1)?.add(keyHash, newKey);
  }

  /** Returns the last checkpoint in the form that other threads read. Undefined while there is none that they may use. */
  shared(): SharedIndex | undefined {
    const [stored, marks] = [this.#stored, this.#marks];
    return (
      stored &&
      marks && { marks: marks.bytes, shared: sharedClass(stored.shared), local: sharedClass(stored.local) }
    );
  }

  noteChanges(count: number): void {
    this.#changes += count;
  }

  /** Undefined only for a key that is not in the index. */
  async keyOf(keyClass: ReplicatedClass, keyHash: Bytes): Promise<Key | undefined> {
    const known = this.#newKey(keyHash, 0);
    if (known !== undefined && text(known).startsWith(keyClass)) return text(known);
    const key = await this.#stored?.[keyClass].pages.keyOf(keyHash);
    return key && text(key);
  }

  /** Begins a checkpoint; call it between two commits. The returned `write` stores `tries`, the index at that moment, as pages. */
  beginCheckpoint(tries: Tries): { position: WalPosition; write(pace: Pace): Promise<PagedClasses> } {
    const changes = this.#mustRewrite ? 'all' : this.#changes;
    this.#mustRewrite = false;
    this.#beginPeriod();
    return {
      position: this.#folder.position(),
      write: async (pace) => ({
        shared: await this.#writeChanges('shared', tries.shared, changes, pace),
        local: await this.#writeChanges('local', tries.local, changes, pace),
      }),
    };
  }

  /** The pages of `directory`, in the first `size` bytes of the file `name`. */
  async open(name: string, size: number, directory: Directory): Promise<PagedClass> {
    const file = PAGE_FILE.test(name) ? await this.#folder.volume.open(this.#pathOf(name)) : undefined;
    if (file === undefined || (await file.size()) < size) throw new DamagedPage();
    return this.#over({ name, file, size }, directory);
  }

  /** Writes a trie into a new file. */
  build(keyClass: ReplicatedClass, trie: Trie<'memory'>, pace: Pace, keysOf: KeySource): Promise<PagedClass> {
    return this.#build(keyClass, trie, pace, listedKeys(keysOf));
  }

  async #build(keyClass: ReplicatedClass, trie: Trie, pace: Pace, keys: PageKeys): Promise<PagedClass> {
    const depth = Directory.depthFor(trie.count);
    await this.#requireFreeSpace(trie.count * PAGED_ENTRY_BYTES);
    return this.#write({
      trie,
      depth,
      target: await this.#newFile(keyClass),
      before: undefined,
      keys,
      pace,
    });
  }

  /** Makes `classes` the checkpoint of the next start. They are the index at `position`. */
  async save(classes: PagedClasses, position: WalPosition, pace: Pace): Promise<void> {
    const described = ({ file, pages }: PagedClass) => ({
      file: file.name,
      size: file.size,
      depth: pages.depth,
    });
    const document: IndexDocument = {
      position,
      shared: described(classes.shared),
      local: described(classes.local),
    };
    const parts = REPLICATED_CLASSES.map((keyClass) => classes[keyClass].pages.directory.bytes);
    await this.#folder.sync();
    await writeChecked(this.#folder.volume, this.#pathOf('index'), document, parts, pace);
    for (const keyClass of REPLICATED_CLASSES) this.#unused.delete(classes[keyClass].file);
    this.#changes -= this.#changesBefore;
    this.#changesBefore = 0;
    this.#position = position;
    this.#folder.retain(position);
  }

  /** Makes `classes` the pages that the ledger's tries use. They have every key that was noted before their checkpoint began. */
  use(classes: PagedClasses, newKeys: 'written' | 'kept' = 'written'): void {
    this.#stored = classes;
    for (const keyClass of REPLICATED_CLASSES) this.#unused.delete(classes[keyClass].file);
    this.#marks?.supersede();
    this.#marks = newKeys === 'written' ? this.#nextMarks : undefined;
    this.#nextMarks = undefined;
    if (newKeys === 'written') this.#newKeys = this.#newKeys.slice(-1);
  }

  /** `save` and `use` for pages that are the index of this moment. No commit may run meanwhile. */
  async install(classes: PagedClasses, pace: Pace): Promise<void> {
    this.#beginPeriod();
    this.use(classes);
    await this.save(classes, this.#folder.position(), pace);
    await this.removeOldFiles();
  }

  /** Deletes an unusable stored index at startup, which frees space for a new one. */
  async discard(): Promise<void> {
    await this.#closeFiles();
    this.#stored = undefined;
    await this.#folder.volume.remove(this.#pathOf('index'));
    await this.removeOldFiles();
  }

  /** Releases the WAL so far, which an index that is about to be rebuilt does not need. */
  releaseWal(): void {
    this.#folder.retain({ segment: Number.POSITIVE_INFINITY, offset: 0 });
  }

  /**
   * Forces a full rewrite. After the next checkpoint, neither the pages nor the WAL that they need hold the key of an entry that
   * is already deleted.
   */
  async rewriteNext(): Promise<void> {
    await this.#folder.rotate();
    this.#mustRewrite = true;
  }

  /** Removes the page files that are no longer in use. Tries that still refer to them can continue to read them. */
  async removeOldFiles(): Promise<void> {
    const { volume, path } = this.#folder;
    const used = REPLICATED_CLASSES.map((keyClass) => this.#stored?.[keyClass].file.name);
    for (const name of await volume.list(path)) {
      if (PAGE_FILE.test(name) && !used.includes(name)) await volume.remove(this.#pathOf(name));
    }
  }

  /** The paths of the pages that differ from their checksums, or whose keys are not those of their entries. */
  async damagedPaths(pace: Pace): Promise<readonly string[]> {
    const paths: string[] = [];
    for (const keyClass of REPLICATED_CLASSES) {
      const pages = this.#stored?.[keyClass].pages;
      if (pages === undefined) continue;
      for (const slot of await pages.damagedSlots(this.#sha256, pace))
        paths.push(`${keyClass}/${pages.depth === 0 ? '' : slot.toString(16).padStart(pages.depth, '0')}`);
    }
    return paths;
  }

  /** Ends a checkpoint at its next step. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#marks?.supersede();
    await this.spread.hurry(this.#mutex.idle());
    await this.#closeFiles();
  }

  async #closeFiles(): Promise<void> {
    for (const keyClass of REPLICATED_CLASSES) await this.#stored?.[keyClass].file.file.close();
  }

  async #removeUnused(): Promise<void> {
    for (const unused of this.#unused) {
      this.#unused.delete(unused);
      await unused.file.close();
      await this.#folder.volume.remove(this.#pathOf(unused.name));
    }
  }

  async #requireFreeSpace(bytes: number): Promise<void> {
    if (bytes > 0 && !(await this.#folder.hasFreeSpace(bytes)))
      throw new NoFreeSpace('no space left on device');
  }

  #beginPeriod(): void {
    this.#changesBefore = this.#changes;
    this.#newKeys.push(new NewKeys());
    this.#nextMarks = new Marks();
  }

  async #loadCheckpoint(): Promise<void> {
    const { volume } = this.#folder;
    const directories: Directory[] = [];
    const document = await readChecked<IndexDocument>(volume, this.#pathOf('index'), (read) => {
      for (const keyClass of REPLICATED_CLASSES)
        directories.push(new Directory(Math.min(read[keyClass].depth, DEPTH_MAX)));
      return directories.map(({ bytes }) => bytes);
    });
    const [shared, local] = directories;
    if (document === undefined || shared === undefined || local === undefined) return;
    const opened = (keyClass: ReplicatedClass, directory: Directory) =>
      this.open(document[keyClass].file, document[keyClass].size, directory);
    this.#stored = { shared: await opened('shared', shared), local: await opened('local', local) };
    this.#position = document.position;
    this.#folder.retain(document.position);
  }

  async #writeChanges(
    keyClass: ReplicatedClass,
    trie: Trie,
    changes: number | 'all',
    pace: Pace,
  ): Promise<PagedClass> {
    const before = this.#stored?.[keyClass];
    const keys = keptKeys(before?.pages, (hashes, offset) => this.#newKey(hashes, offset));
    if (before === undefined) return this.#build(keyClass, trie, pace, keys);
    const { pages, file } = before;
    if (changes !== 'all' && toHex(trie.root) === toHex(pages.hashes(0, 0))) return before;
    const { lengths, slots } = pages.directory;
    let liveBytes = 0;
    for (let slot = 0; slot < slots; slot++) liveBytes += lengths[slot] as number;
    const wanted = Directory.depthFor(trie.count, pages.depth);
    const isWorthIt =
      wanted !== pages.depth || file.size - liveBytes > Math.max(liveBytes, GARBAGE_BYTES_MIN);
    const rewrites = changes === 'all' || (isWorthIt && (await this.#folder.hasFreeSpace(liveBytes)));
    if (changes === 'all') await this.#requireFreeSpace(liveBytes);
    else if (!rewrites) await this.#requireFreeSpace(liveBytes * Math.min(1, changes / slots));
    const target = rewrites ? await this.#newFile(keyClass) : file;
    const depth = rewrites ? wanted : pages.depth;
    return this.#write({ trie, depth, target, before: { pages, isInTarget: !rewrites }, keys, pace });
  }

  async #write(work: Omit<PageWork, 'sha256' | 'checksum'>): Promise<PagedClass> {
    const writer = new PageWriter({ ...work, sha256: this.#sha256, checksum: this.#checksum });
    return this.#over(work.target, await writer.write());
  }

  #newKey(hashes: Bytes, offset: number): Bytes | undefined {
    for (const keys of this.#newKeys) {
      const key = keys.get(hashes, offset);
      if (key !== undefined) return key;
    }
    return undefined;
  }

  #over(file: PageFile, directory: Directory): PagedClass {
    const onDamage = () => this.#isClosed || this.onDamage?.();
    return { file, pages: new Pages({ directory, file: file.file, checksum: this.#checksum, onDamage }) };
  }

  async #newFile(keyClass: ReplicatedClass): Promise<PageFile> {
    const name = `pages-${keyClass}-${++this.#lastFile}`;
    const created = { name, file: await this.#folder.volume.create(this.#pathOf(name)), size: 0 };
    this.#unused.add(created);
    return created;
  }

  #pathOf(name: string): string {
    return `${this.#folder.path}/${name}`;
  }
}

/** Returns the tries that are stored in these pages, or empty ones. */
export function triesOf(classes: PagedClasses | undefined): Tries {
  if (classes === undefined) return { shared: EMPTY_TRIE, local: EMPTY_TRIE };
  return { shared: storedTrie(classes.shared.pages), local: storedTrie(classes.local.pages) };
}
