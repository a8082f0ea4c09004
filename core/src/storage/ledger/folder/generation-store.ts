/**
 * Stores one generation, a complete copy of the embedded store's data, in its folder. Each commit is appended as one frame to the
 * WAL's segment files. Log rows (encoded WAL entries) stay there, and the head row (WAL position and Merkle roots) is in memory.
 * Entries are written later into two tables: `data` for the replicated ones, so that it can be sent to a secondary, and `own` for
 * the others. A checkpoint flushes the tables, and writes the file `state`.
 *
 * Invariant: `state` describes a position of the WAL, the tables hold at least every commit before it, and the WAL has every
 * commit after it. Writing a commit into the tables again changes nothing. No table gets a commit before the WAL has synced it.
 */
import { assert } from '../../../base/assert.ts';
import { type Bytes, concat, EMPTY, fromBase64, toBase64 } from '../../../base/bytes.ts';
import type { Log } from '../../../base/env.ts';
import { Mutex } from '../../../base/mutex.ts';
import { Fault } from '../../../base/refusal.ts';
import {
  DamagedData,
  type Entry,
  isWithin,
  type Key,
  NoFreeSpace,
  prefixEnd,
  type Range,
  type SpacePriority,
  type Write,
} from '../../engine/engine.ts';
import { compareKeys } from '../../engine/key-order.ts';
import {
  type FileSize,
  type FileSource,
  type GenerationFolder,
  LostFile,
  type Table,
  type Volume,
  type WalPosition,
} from '../../engine/volume.ts';
import { LOST_LOG_ROW, RowKeys } from '../layout/rows.ts';
import { BufferedTable } from './buffered-table.ts';
import { DamagedFile, encodeChecked, readChecked, writeChecked } from './checked-file.ts';
import { APPLIED, decodeFrame, encodeFrame, type Frame, HEAD, rowsIn } from './frame.ts';
import {
  advanced,
  changeOf,
  type LogBounds,
  type LogWrite,
  logRows,
  NO_LOG,
  segmentNeeded,
  withinRuns,
  withoutSegmentsBefore,
} from './log-rows.ts';
import { rangeOver, type Section } from './sections.ts';
import { Segments, type StoredFrame, WAL_START } from './segments.ts';
import { encodeSyncMark, SYNC_MARK_NAME } from './sync-mark.ts';

export const GENERATIONS_FOLDER = 'generations';
/** Holds the hard links of file copies that are being sent. */
export const EXPORTS_FOLDER: string = `${GENERATIONS_FOLDER}/exports`;

/** What all generations of a store share. `isMember` is set on a node of a Raft cluster, which defers the syncs of its WAL. */
export type StoreHome = { readonly volume: Volume; readonly log: Log; readonly isMember: boolean };

type State = {
  readonly position: WalPosition;
  /** The head row in base64. */
  readonly head: string | undefined;
  readonly log: LogBounds;
  /** Counts the checkpoints. */
  readonly number: number;
};

/** Above this size of rows waiting for the tables, commits wait too. */
const BUFFERED_BYTES_MAX: number = 8 * 1024 * 1024;
/** A Raft member whose table is damaged buffers this much, until a copy replaces the table. */
const DAMAGED_BYTES_MAX: number = 64 * 1024 * 1024;
const MOVED_FRAME_BYTES: number = 128 * 1024;
const MARKS: Key = 'checkpoint/';
const MARKS_MAX = 16;

export class GenerationStore implements GenerationFolder {
  readonly volume: Volume;
  readonly path: string;
  readonly #rows: RowKeys;
  readonly #logger: Log;
  readonly #data: BufferedTable;
  readonly #own: BufferedTable;
  readonly #sections: readonly Section[];
  readonly #commits = new Mutex();
  readonly #checkpoints = new Mutex();
  /** Set by `#recover`. */
  #segments!: Segments;
  #head: Bytes | undefined;
  #log: LogBounds;
  #stored: State;
  #retained = Number.POSITIVE_INFINITY;
  /** The background writes to the tables: whether they are running, and why they last failed. */
  #isDraining = false;
  #isCheckpointing = false;
  #drainError: unknown;
  #isMember: boolean;
  #isTableDamaged = false;
  #isClosed = false;

  private constructor(
    { volume, log, isMember }: StoreHome,
    generation: number,
    state: State,
    [data, own]: [Table, Table],
  ) {
    this.volume = volume;
    this.path = pathOf(generation);
    this.#rows = new RowKeys(generation);
    this.#logger = log;
    this.#data = new BufferedTable(data, () => this.sync());
    this.#isMember = isMember;
    this.#own = new BufferedTable(own, () => this.sync());
    this.#stored = state;
    this.#head = state.head === undefined ? undefined : fromBase64(state.head);
    this.#log = state.log;
    this.#sections = [
      this.#entriesBelow('local/'),
      this.#entriesBelow('own/'),
      this.#entriesBelow('shared/'),
      { prefix: this.#rows.head, read: async (range) => this.#headIn(range) },
      { prefix: this.#rows.log, read: (range) => this.#logIn(range) },
    ];
  }

  /** Creates an empty generation, replacing whatever its folder holds. */
  static async create(home: StoreHome, generation: number): Promise<GenerationStore> {
    const [{ volume }, path] = [home, pathOf(generation)];
    await volume.remove(path);
    await volume.makeFolder(path);
    return GenerationStore.around(home, generation);
  }

  /** Creates a generation without commits around the tables that its folder already has. */
  static async around(home: StoreHome, generation: number): Promise<GenerationStore> {
    const [{ volume }, path] = [home, pathOf(generation)];
    const state = { position: WAL_START, head: undefined, log: NO_LOG, number: 0 };
    const store = await GenerationStore.#over(home, generation, state, true);
    await store.#orClosed(() => writeChecked(volume, `${path}/state`, state));
    return store;
  }

  /** Undefined when the folder is missing, or its creation has not ended. */
  static async open(home: StoreHome, generation: number): Promise<GenerationStore | undefined> {
    const state = await readChecked<State>(home.volume, `${pathOf(generation)}/state`);
    return state && GenerationStore.#over(home, generation, state, false);
  }

  /**
   * Opens a generation that is known to be complete. Without its `state` it replays all segments, which is safe: a segment is
   * removed only when the tables have its commits.
   */
  static async openCurrent(home: StoreHome, generation: number): Promise<GenerationStore> {
    const [{ volume }, path] = [home, pathOf(generation)];
    let problem = `the storage file ${path}/state is missing`;
    const opened = await GenerationStore.open(home, generation).catch((error: unknown) => {
      if (!(error instanceof DamagedFile)) throw error;
      problem = error.message;
    });
    if (opened) return opened;
    home.log.write('warn', 'the checkpoint is lost, and is being rebuilt from the WAL', { reason: problem });
    let hasHead = false;
    const position = await Segments.wholeFrom(volume, path, ({ payload }) => {
      hasHead ||= decodeFrame(payload).rows.some(({ key }) => key === HEAD);
    });
    if (position === undefined || !hasHead)
      throw new LostFile(`${problem}, and cannot be rebuilt from the WAL`);
    const state = { position, head: undefined, log: NO_LOG, number: 0 };
    const store = await GenerationStore.#over(home, generation, state, false);
    await store.#orClosed(() => store.#replaceState());
    return store;
  }

  /** The head row, and the rows that the tables may still lack, without opening the generation. Read the tables afterwards. */
  static async peek(volume: Volume, generation: number): Promise<ReadonlyMap<Key, Bytes | undefined>> {
    const path = pathOf(generation);
    const state = await readChecked<State>(volume, `${path}/state`);
    if (state === undefined) throw new DamagedFile(`the storage file ${path}/state is missing`);
    const rows = new Map([[HEAD, state.head === undefined ? undefined : fromBase64(state.head)]]);
    for await (const { payload } of Segments.peek(volume, path, state.position))
      for (const { key, value } of rowsIn(decodeFrame(payload))) rows.set(key, value);
    return rows;
  }

  /**
   * Throws if a single node would not open the generation with this WAL. It changes no file. A write or a checkpoint of another
   * process can look like damage, but not twice at the same position.
   */
  static async checkWal(volume: Volume, generation: number): Promise<void> {
    const path = pathOf(generation);
    const check = async () => {
      const state = await readChecked<State>(volume, `${path}/state`);
      if (state !== undefined) await Segments.check(volume, path, state.position);
    };
    await check().catch((first: unknown) =>
      check().catch((second: unknown) => {
        if (String(second) === String(first)) throw second;
      }),
    );
  }

  static async #over(home: StoreHome, generation: number, state: State, create: boolean) {
    const [{ volume }, path] = [home, pathOf(generation)];
    const data = await volume.table(`${path}/data`, { create, isSmall: false });
    const own = await volume.table(`${path}/own`, { create, isSmall: true }).catch(async (error: unknown) => {
      await data.close();
      throw error;
    });
    const store = new GenerationStore(home, generation, state, [data, own]);
    // Keep all WAL segments for now: a Raft member may close the generation before its Merkle index has said which ones it needs.
    if (home.isMember && !create) store.retain(WAL_START);
    await store.#orClosed(() => store.#recover());
    return store;
  }

  async #orClosed(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      await this.close({ checkpoint: false });
      throw error;
    }
  }

  async #recover(): Promise<void> {
    const { number, position } = this.#stored;
    if (number > 0 && (await this.#own.get(checkpointMark(number))) === undefined)
      throw new LostFile(`the storage folder ${this.path}/own has lost files`);
    const redo = async (stored: StoredFrame) => {
      const frame = decodeFrame(stored.payload);
      this.#applyFrame(frame, rowsIn(frame), stored.position);
      if (this.#isOverfull() && this.#drainError === undefined) await this.#drain().catch(unlessNoFreeSpace);
    };
    if (this.#isMember) {
      this.#segments = await Segments.openDeferred(this.volume, this.path, position);
      for await (const stored of this.#segments.since(position)) await redo(stored);
    } else this.#segments = await Segments.open(this.volume, this.path, position, redo);
    const { droppedBytes, end } = this.#segments;
    if (droppedBytes > 0)
      this.#logger.write(
        'warn',
        'dropped an incomplete or invalid commit at the end of the WAL; unless a crash interrupted it, an acknowledged write is lost',
        { segment: end.segment, offset: end.offset, bytes: droppedBytes, last_index: this.#log.next - 1 },
      );
    const left = withoutSegmentsBefore(this.#log, this.#segments.oldest);
    if (left !== this.#log)
      this.#logger.write('warn', 'old WAL segments are missing; the data is intact', {
        oldest_index: left.oldest,
      });
    this.#log = left;
    // Write the replayed rows to the tables now, or range reads would have to sort them.
    if (this.#data.isDue) await this.#drain().catch(unlessNoFreeSpace);
  }

  async #replaceState(): Promise<void> {
    const marks = await this.#own.range({
      from: MARKS,
      to: prefixEnd(MARKS),
      limit: MARKS_MAX,
      keysOnly: true,
    });
    const number = Math.max(0, ...marks.map(({ key }) => Number(key.slice(MARKS.length))));
    this.#stored = { ...this.#stored, number };
    this.#log = withinRuns(this.#log);
    // The Merkle index has yet to say which segments it needs.
    this.retain(WAL_START);
    await this.checkpoint().catch(unlessNoFreeSpace);
  }

  async get(row: Key): Promise<Bytes | undefined> {
    const rows = this.#rows;
    if (row.startsWith(rows.data)) {
      const key = row.slice(rows.data.length);
      return await this.#tableOf(key).get(key);
    }
    if (row === rows.applied) return this.#own.get(APPLIED);
    if (row === rows.head) return this.#head?.slice();
    return (await this.range({ from: row, to: `${row}\0`, limit: 1 }))[0]?.value;
  }

  range(range: Range): Promise<readonly Entry[]> {
    return rangeOver(this.#sections, range);
  }

  /** As `StorageEngine.commit`. The store keeps the values. */
  commit(writes: readonly Write[], need: SpacePriority): Promise<void> {
    return this.#commits.run(async () => {
      const { log } = this.#rows;
      const logWrites: LogWrite[] = [];
      const all: Write[] = [];
      const framed: Write[] = [];
      for (const { key: row, value, isInRecord } of writes) {
        if (row.startsWith(log)) {
          logWrites.push({ index: this.#rows.indexOfLogRow(row), value });
          continue;
        }
        const write = { key: this.#keyOf(row), value };
        all.push(write);
        if (!isInRecord) framed.push(write);
      }
      const kind = framed.length < all.length ? 'records' : 'rows';
      const frame: Frame = { kind, ...changeOf(this.#log, logWrites), rows: framed };
      const bytes = encodeFrame(frame);
      await this.checkFreeSpace(bytes.length, need);
      const { oldest } = this.#log;
      this.#applyFrame(frame, all, await this.#segments.append(bytes));
      this.#startBackgroundWork(oldest !== this.#log.oldest);
    });
  }

  /** Throws NoFreeSpace unless a commit of `bytes` with the priority `need` can be stored. */
  async checkFreeSpace(bytes: number, need: SpacePriority): Promise<void> {
    this.#segments.checkWritable();
    const mayBuffer = need === 'urgent' && !(this.#isTableDamaged && this.#isOverfull(DAMAGED_BYTES_MAX));
    if (this.#drainError !== undefined || this.#isOverfull())
      await this.#drain().catch(mayBuffer ? unlessNoFreeSpace : undefined);
    if (!(await this.#data.table.takes(2 * bytes, need))) throw new NoFreeSpace('no space left on device');
  }

  async sync(): Promise<void> {
    await this.#segments?.sync();
  }

  /** Makes this a Raft member's store, at the moment of `commit`. Until then, earlier versions ignore what this adds. */
  becomeMember(commit: () => Promise<void>): Promise<void> {
    return this.#commits.run(async () => {
      await this.#segments.deferAfter(commit);
      this.#isMember = true;
    });
  }

  get isDamaged(): boolean {
    return this.#isTableDamaged;
  }

  position(): WalPosition {
    return this.#segments.end;
  }

  changesSince(from: WalPosition): AsyncIterable<readonly Write[]> | undefined {
    return from.segment < this.#segments.oldest ? undefined : this.#changesSince(from);
  }

  async *#changesSince(from: WalPosition): AsyncGenerator<readonly Write[]> {
    for await (const { payload } of this.#segments.since(from))
      yield rowsIn(decodeFrame(payload)).filter(
        ({ key }) => key !== HEAD && key !== APPLIED && !key.startsWith('own/'),
      );
  }

  retain(from: WalPosition): void {
    this.#retained = from.segment;
  }

  hasFreeSpace(bytes: number): Promise<boolean> {
    return this.#data.table.takes(bytes, 'ordinary');
  }

  async linkData(path: string): Promise<readonly FileSize[]> {
    await this.#drain();
    return this.#data.table.link(path);
  }

  async linkAll(path: string): Promise<readonly FileSource[]> {
    // The receiver then replays little, and no damage to an older frame stops it. On a full disk a flush would fail the table.
    if (!this.#isClosed && (await this.hasFreeSpace(0))) await this.checkpoint().catch(unlessNoFreeSpace);
    return this.#checkpoints.run(async () => {
      if (this.#isClosed) throw new Fault('the storage is closed');
      const sources: FileSource[] = [];
      for (const [folder, { table }] of Object.entries({ data: this.#data, own: this.#own })) {
        for (const { name, bytes } of await table.link(`${path}/${folder}`))
          sources.push({ name: `${folder}/${name}`, bytes, link: `${path}/${folder}/${name}` });
      }
      // Taken after the tables, so that they are not ahead of it.
      const { end } = this.#segments;
      await this.sync().catch(unlessNoFreeSpace);
      for (const file of await this.#segments.filesBefore(end))
        sources.push({ ...(await linkFile(this, file.name, path)), ...file });
      const state = concat(...(await encodeChecked(this.volume, this.#stored)));
      for (const [name, memory] of Object.entries({
        [SYNC_MARK_NAME]: encodeSyncMark(this.volume, end),
        state,
      }))
        sources.push({ name, bytes: memory.length, memory });
      return sources;
    });
  }

  /** Makes the tables durable up to the last commit, and removes the segments that nothing needs. */
  checkpoint(): Promise<void> {
    return this.#checkpoints.run(async () => {
      const state = await this.#commits.run(async () => {
        const number = this.#stored.number + 1;
        return {
          position: this.#segments.end,
          head: this.#head && toBase64(this.#head),
          log: this.#log,
          number,
        };
      });
      if (state.position !== this.#stored.position) {
        await this.sync();
        await this.#drain();
        await this.#data.table.flush();
        await this.#own.table.write([
          { key: checkpointMark(state.number), value: EMPTY },
          { key: checkpointMark(state.number - 2), value: undefined },
        ]);
        await this.#own.table.flush();
        await writeChecked(this.volume, `${this.path}/state`, state);
        this.#stored = state;
      }
      await this.#segments.removeBefore(this.#segmentNeeded(state));
    });
  }

  rotate(): Promise<void> {
    return this.#commits.run(() => this.#segments.rotate());
  }

  /** Removes deleted rows from the tables, and truncated entries from the WAL as far as `retain` allows. */
  async compact(): Promise<void> {
    await this.#commits.run(() => this.#moveOldestRecords());
    await this.checkpoint();
    await this.#data.table.compact();
    await this.#own.table.compact();
  }

  /** A checkpoint saves the next start from replaying the WAL. */
  async close({ checkpoint }: { readonly checkpoint: boolean }): Promise<void> {
    if (checkpoint) await this.checkpoint().catch((error: unknown) => this.#checkpointFailed(error));
    this.#isClosed = true;
    await this.#commits.idle();
    await this.#checkpoints.idle();
    await Promise.all([this.#data.table.close(), this.#own.table.close(), this.#segments?.close()]);
  }

  #applyFrame(frame: Frame, rows: readonly Write[], position: WalPosition): void {
    for (const { key, value } of rows) {
      if (key === HEAD) this.#head = value?.slice();
      else if (key === APPLIED) this.#own.set(key, value);
      else this.#tableOf(key).set(key, value);
    }
    this.#log = advanced(this.#log, frame, position);
  }

  #startBackgroundWork(hasTruncated: boolean): void {
    if (!this.#isDraining && (this.#data.isDue || this.#own.isDue)) {
      this.#isDraining = true;
      // The next commit reports a failure.
      void this.#drain()
        .catch(() => undefined)
        .then(() => {
          this.#isDraining = false;
        });
    }
    const now = { position: this.#segments.end, log: this.#log };
    const frees = hasTruncated && this.#segmentNeeded(now) > this.#segments.oldest;
    const isDue = now.position.segment > this.#stored.position.segment || frees;
    if (this.#isCheckpointing || !isDue || this.#drainError !== undefined) return;
    this.#isCheckpointing = true;
    void this.checkpoint()
      .catch((error: unknown) => this.#checkpointFailed(error))
      .then(() => {
        this.#isCheckpointing = false;
      });
  }

  /** A Raft member keeps writing its WAL while a damaged table accepts no rows, as it does on a full disk. */
  #drainErrorOf(error: unknown): unknown {
    if (!(this.#isMember && error instanceof DamagedData)) return error;
    this.#isTableDamaged = true;
    return new NoFreeSpace('a table is damaged', 'a copy from another node has replaced it');
  }

  #checkpointFailed(cause: unknown): void {
    if (this.#isClosed) return;
    const error = this.#drainErrorOf(cause);
    const level = error instanceof NoFreeSpace ? 'debug' : 'warn';
    this.#logger.write(level, 'could not write a checkpoint; the next start takes longer', {
      error: String(error),
    });
    if (!(error instanceof NoFreeSpace)) this.#drainError = error;
  }

  async #drain(): Promise<void> {
    if (this.#drainError !== undefined && !(this.#drainError instanceof NoFreeSpace)) throw this.#drainError;
    try {
      if (this.#isClosed) throw new Fault('the storage is closed');
      await Promise.all([this.#data.drain(), this.#own.drain()]);
      this.#drainError = undefined;
    } catch (error) {
      this.#drainError = this.#drainErrorOf(error);
      throw this.#drainError;
    }
  }

  #isOverfull(bytesMax: number = BUFFERED_BYTES_MAX): boolean {
    return this.#data.bytes + this.#own.bytes > bytesMax;
  }

  #segmentNeeded({ position, log }: Pick<State, 'position' | 'log'>): number {
    return Math.min(position.segment, segmentNeeded(log), this.#retained);
  }

  /** Copies the retained WAL entries that share a segment with truncated ones, so that the segment can be deleted. */
  async #moveOldestRecords(): Promise<void> {
    await this.#segments.rotate();
    const log = this.#log;
    const last = Math.max(
      ...log.runs.filter(({ index }) => index <= log.oldest).map(({ segment }) => segment),
    );
    const kept = withoutSegmentsBefore(log, last + 1).runs;
    const end = kept[0]?.index ?? log.next;
    const runs = [];
    let [records, bytes, index] = [[] as Bytes[], 0, log.oldest];
    for await (const row of logRows(this.#segments, log, log.oldest, end)) {
      bytes += row.length;
      if (index + records.push(row) < end && bytes < MOVED_FRAME_BYTES) continue;
      const frame = encodeFrame({ kind: 'moved', oldest: log.oldest, first: index, records, rows: [] });
      runs.push({ index, ...(await this.#segments.append(frame)) });
      [records, bytes, index] = [[], 0, index + records.length];
    }
    this.#log = { ...log, runs: [...runs, ...kept] };
  }

  /** Returns the key that `row` has in a frame. */
  #keyOf(row: Key): Key {
    const { data, head, applied } = this.#rows;
    if (row.startsWith(data)) return row.slice(data.length);
    assert(row === head || row === applied, 'the embedded store has no index rows');
    return row === head ? HEAD : APPLIED;
  }

  #tableOf(key: Key): BufferedTable {
    return key.startsWith('own/') ? this.#own : this.#data;
  }

  #entriesBelow(keyClass: Key): Section {
    const { data } = this.#rows;
    const table = this.#tableOf(keyClass);
    return {
      prefix: data + keyClass,
      read: async (range) => {
        const page = await table.range({
          ...range,
          from: range.from.slice(data.length),
          to: range.to.slice(data.length),
        });
        if (range.mayRecall) return page.map((bare) => ({ key: data + bare.key, value: bare.value, bare }));
        return page.map(({ key, value }) => ({ key: data + key, value }));
      },
    };
  }

  #headIn(range: Range): readonly Entry[] {
    const key = this.#rows.head;
    if (this.#head === undefined || !isWithin(key, range)) return [];
    return [{ key, value: range.keysOnly === true ? EMPTY : this.#head.slice() }];
  }

  async #logIn(range: Range & { readonly to: Key }): Promise<readonly Entry[]> {
    const { limit, reverse, keysOnly, bytesMax = Number.POSITIVE_INFINITY } = range;
    const log = this.#log;
    const [lowest, end] = [this.#indexFrom(range.from), this.#indexFrom(range.to)];
    const from = reverse === true ? Math.max(lowest, end - limit) : lowest;
    const to = Math.min(end, from + limit);
    const entryOf = (value: Bytes, at: number) => ({ key: this.#rows.logRow(from + at), value });
    const values: Bytes[] = keysOnly === true ? new Array(to - from).fill(EMPTY) : [];
    let bytes = 0;
    for await (const row of keysOnly === true ? [] : logRows(this.#segments, log, from, to)) {
      // The log was truncated meanwhile, and the segment may be gone.
      if (row === LOST_LOG_ROW && segmentNeeded(log) < segmentNeeded(this.#log)) return this.#logIn(range);
      values.push(row);
      bytes += row.length;
      if (reverse !== true && bytes >= bytesMax) break;
    }
    return reverse === true ? values.map(entryOf).reverse() : values.map(entryOf);
  }

  /** The first index of the log whose row is not before `row`. */
  #indexFrom(row: Key): number {
    let { oldest: low, next: high } = this.#log;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (compareKeys(this.#rows.logRow(middle), row) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

export function pathOf(generation: number): string {
  return `${GENERATIONS_FOLDER}/${generation}`;
}

/** Links a file of `folder` into the folder `to`. */
export async function linkFile(
  { volume, path }: GenerationFolder,
  name: string,
  to: string,
): Promise<FileSource> {
  const link = `${to}/${name}`;
  await volume.link(`${path}/${name}`, link);
  const file = await volume.open(link);
  if (file === undefined) throw new Fault(`the storage file ${link} is missing`);
  return { name, link, bytes: await file.size().finally(() => file.close()) };
}

/**
 * Returns the key that checkpoint `number` writes to the table `own`. No Merkle index covers that table, so only a missing mark
 * shows that it went back to an older state.
 */
function checkpointMark(number: number): Key {
  return MARKS + number;
}

/** For `catch`: ignores NoFreeSpace, and rethrows any other error. */
export function unlessNoFreeSpace(error: unknown): void {
  if (!(error instanceof NoFreeSpace)) throw error;
}
