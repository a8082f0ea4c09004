/**
 * A disk with the real embedded store on a volume in memory. It begins with rows, as an earlier release left them, and one of its
 * starts converts them. A crash loses, keeps or tears what was not synced.
 *
 * `rows` is the model of the store: the commits that it has acknowledged, and one whose frame a crash has left whole. Checkers
 * read the model, and `WatchedEngine` compares the store with it.
 */
import { type Bytes, text } from '@holdfast/core/base/bytes';
import { type Key, prefixEnd, type StorageEngine, type Write } from '@holdfast/core/storage/engine/engine';
import { MemoryDisk } from '@holdfast/core/storage/engine/memory';
import type { SortedMap } from '@holdfast/core/storage/engine/sorted-map';
import { VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import { convertStore } from '@holdfast/core/storage/ledger/folder/conversion';
import { FolderEngine, type FolderEnv } from '@holdfast/core/storage/ledger/folder/engine';
import { decodeFrame } from '@holdfast/core/storage/ledger/folder/frame';
import { pathOf } from '@holdfast/core/storage/ledger/folder/generation-store';
import { rootRow } from '@holdfast/core/storage/ledger/folder/root-rows';
import { FRAME_HEADER_BYTES } from '@holdfast/core/storage/ledger/folder/segments';
import { GENERATIONS, generationOf, RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import { type DiskImage, type DiskWatch, SimDisk } from './disk.ts';
import { FaultyVolume, type FileWrite, flipBitIn, SEGMENT_BYTES } from './faulty-volume.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';
import { WatchedEngine } from './watched-engine.ts';

export type FolderImage = {
  readonly content: VolumeDisk;
  /** Rows that may differ between the store and the model, or be missing from the store. */
  readonly rotten: Set<Key>;
};

/** Most machines convert at their first start. The others run on rows until a restart, as in a rolling upgrade. */
const CONVERTING_START = [1, 1, 1, 1, 2, 3] as const;
const WAL_FILE = /\/wal-(\d+)$/;

export class FolderDisk extends SimDisk {
  /** Undefined until the conversion begins. */
  folders: FolderImage | undefined;
  /** Whether a read or a write has ever failed. */
  hasFailed = false;
  readonly #random: Random;
  readonly #watch: DiskWatch;
  readonly #segmentBytes: number;
  #startsOnRows: number;
  #engine: WatchedEngine | undefined;
  /** The frame of the commit that is under way. */
  #frame: FileWrite | undefined;

  constructor(name: string, random: Random, watch: DiskWatch) {
    super(name, random, watch);
    this.#random = random;
    this.#watch = watch;
    this.#segmentBytes = random.pick(SEGMENT_BYTES);
    this.#startsOnRows = random.pick(CONVERTING_START) - 1;
  }

  override get hasIndexRows(): boolean {
    return this.folders === undefined;
  }

  override async open(process: Process, env: FolderEnv): Promise<StorageEngine> {
    if (this.folders === undefined && this.#startsOnRows-- > 0) return super.open(process, env);
    this.folders ??= this.#beginConversion();
    const { content, rotten } = this.folders;
    const volume = new FaultyVolume({
      disk: this,
      content,
      process,
      random: this.#random,
      segmentBytes: this.#segmentBytes,
      wrote: (write) => {
        if (process.alive && isCommit(write)) this.#frame = write;
      },
      failed: () => {
        this.hasFailed = true;
      },
    });
    const root = volume.root();
    await convertStore(root, volume.volume, env);
    // The server replaces the root with one that lacks the old rows.
    for (const key of keysBelow(content.root.rows, GENERATIONS)) content.root.rows.delete(key);
    const store = await FolderEngine.open(root, volume.volume, env);
    const engine = new WatchedEngine({ disk: this, store, volume, process, rotten, random: this.#random });
    if (process.alive) this.#engine = engine;
    await engine.start();
    return engine;
  }

  /** Half of the crashes that leave the network up are crashes of the kernel. */
  override crash(process: Process, powerLoss: boolean): void {
    if (this.folders === undefined) {
      super.crash(process, powerLoss);
      return;
    }
    const tears = powerLoss || this.#random.chance(0.5);
    const content = this.folders.content.crashed(tears ? (count) => this.#random.below(count) : undefined);
    const kept = this.#keptIn(content);
    this.folders = { ...this.folders, content };
    this.#engine = undefined;
    for (const { key } of kept) this.folders.rotten.delete(key);
    if (kept.length > 0) this.store(kept);
  }

  override snapshot(): DiskImage {
    const { rows, fence } = super.snapshot();
    const folders = this.folders && copyOf(this.folders);
    for (const { key, value } of folders ? this.#keptIn(folders.content) : []) {
      if (value === undefined) rows.delete(key);
      else rows.set(key, value);
    }
    return { rows, fence, folders };
  }

  override restore(image: DiskImage): void {
    this.folders = image.folders && copyOf(image.folders);
    super.restore(image);
  }

  override async compare(): Promise<void> {
    await this.#engine?.compare();
  }

  override overwrite(key: Key, value: Bytes): void {
    super.overwrite(key, value);
    if (this.folders === undefined) return;
    const { content, rotten } = this.folders;
    const generation = generationOf(key);
    if (generation === undefined) {
      content.root.rows.set(content.root.rows.get(rootRow(key)) ? rootRow(key) : key, value);
      return;
    }
    const table = content.tables.get(`${pathOf(generation)}/data`);
    const name = key.slice(new RowKeys(generation).data.length);
    for (const copy of table ? [table.disk, table.durable] : [])
      if (copy.rows.get(name)) copy.rows.set(name, value);
    rotten.add(key);
  }

  /** The files of the Merkle index, or the WAL segments that no start replays: damage in the others stops the server. */
  filesOf(generation: number, kind: 'index' | 'log'): readonly string[] {
    const content = this.folders?.content;
    const folder = `${pathOf(generation)}/`;
    if (!content?.files.has(`${folder}state`)) return [];
    const { position } = JSON.parse(text(content.bytesOf(`${folder}state`).subarray(8)));
    const isOfKind = (path: string) =>
      kind === 'log' ? Number(WAL_FILE.exec(path)?.[1]) < position.segment : /\/(index|pages-.*)$/.test(path);
    return [...content.files.keys()].filter(
      (path) => path.startsWith(folder) && isOfKind(path) && content.bytesOf(path).length > 0,
    );
  }

  flipBit(path: string, random: Random): void {
    if (this.folders !== undefined) flipBitIn(this.folders.content, path, random);
    if (!WAL_FILE.test(path)) return;
    const log = new RowKeys(Number(path.split('/')[1])).log;
    for (const key of keysBelow(this.rows, log)) this.folders?.rotten.add(key);
  }

  /** A commit begins, and has no frame yet. */
  forgetFrame(): void {
    this.#frame = undefined;
  }

  /** Reports that the store has violated the storage engine contract. */
  broke(text: string): void {
    this.#watch.broke(this, text);
  }

  #beginConversion(): FolderImage {
    const content = new VolumeDisk();
    content.root = new MemoryDisk(this.rows.clone());
    for (const key of keysBelow(this.rows, GENERATIONS))
      if (/^g\/\d+\/(index|trie)\//.test(key)) this.rows.delete(key);
    return { content, rotten: new Set() };
  }

  /** The writes of the commit that is under way, when `content` has them. */
  #keptIn(content: VolumeDisk): readonly Write[] {
    const frame = this.#frame;
    const writes = this.#engine?.pending ?? [];
    if (frame === undefined || !content.files.has(frame.path)) return [];
    const found = content.bytesOf(frame.path).subarray(frame.offset, frame.offset + frame.bytes.length);
    return Buffer.compare(found, frame.bytes) === 0
      ? writes.filter(({ key }) => key.startsWith(GENERATIONS))
      : [];
  }
}

function keysBelow(rows: SortedMap<Bytes>, prefix: Key): readonly Key[] {
  return Array.from(rows.entries(prefix, prefixEnd(prefix)), ([key]) => key);
}

function copyOf({ content, rotten }: FolderImage): FolderImage {
  return { content: content.crashed(), rotten: new Set(rotten) };
}

/** Whether a write is a commit's frame, and not preallocated zeros, the end of a segment, or a second copy of WAL entries. */
function isCommit({ path, bytes }: FileWrite): boolean {
  const hasPayload = bytes.subarray(0, 4).some((byte) => byte !== 0);
  return (
    WAL_FILE.test(path) && hasPayload && decodeFrame(bytes.subarray(FRAME_HEADER_BYTES)).kind !== 'moved'
  );
}
