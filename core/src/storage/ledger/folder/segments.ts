/**
 * The segment files of the embedded store's WAL. A commit appends one frame and syncs it.
 *
 *   frame   4 bytes length | 4 bytes checksum of the payload | 4 bytes checksum of these 8 and the frame's offset | payload
 *
 * An empty frame ends a segment. Frames are synced one by one, so only the last can be torn: damage before an intact frame is a
 * loss of commits, and a start that has to replay them refuses it.
 *
 * A member of a Raft cluster has its commits in the Raft log too, so it defers the sync. Then any frame after the sync mark (the
 * stored position of the last sync) can be torn, and a start cuts the WAL at the first. A segment is always synced before the
 * next one begins.
 */
import { assert } from '../../../base/assert.ts';
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import { Mutex } from '../../../base/mutex.ts';
import { Fault } from '../../../base/refusal.ts';
import { slabBytes } from '../../../base/slab.ts';
import { NoFreeSpace } from '../../engine/engine.ts';
import { LostFile, type Volume, type VolumeFile, type WalPosition } from '../../engine/volume.ts';
import { SyncMark } from './sync-mark.ts';

export type StoredFrame = { readonly position: WalPosition; readonly payload: Bytes; readonly end: number };

export const WAL_START: WalPosition = { segment: 1, offset: 0 };
export const FRAME_HEADER_BYTES = 12;

const READ_BYTES: number = 256 * 1024;
/**
 * The file is preallocated with zeros, in steps of this fraction of a segment. A sync that changes no file size avoids the file
 * system's journal.
 */
const AHEAD_PART = 1 / 64;
const SEGMENT_NAME = /^wal-(\d+)$/;

export class Segments {
  readonly #volume: Volume;
  readonly #folder: string;
  #oldest: number;
  #end: WalPosition;
  /** The segment of `#end`, once it is open, and its size. */
  #file: VolumeFile | undefined;
  #size = 0;
  /** Whether a part of a refused frame may still lie after `#end`. */
  #isTorn = false;
  #droppedBytes = 0;
  /** Present while syncs are deferred. */
  #mark: SyncMark | undefined;
  readonly #syncs = new Mutex();
  #failure: Fault | undefined;

  private constructor(volume: Volume, folder: string, oldest: number, end: WalPosition) {
    this.#volume = volume;
    this.#folder = folder;
    this.#oldest = oldest;
    this.#end = end;
  }

  /** Opens the WAL, passes every commit after `from` to `redo`, and truncates a torn frame. */
  static async open(
    volume: Volume,
    folder: string,
    from: WalPosition,
    redo: (frame: StoredFrame) => Promise<void>,
    mark?: SyncMark,
  ): Promise<Segments> {
    const numbers = await numbersIn(volume, folder);
    let oldest = from.segment;
    while (numbers.includes(oldest - 1)) oldest -= 1;
    const segments = new Segments(volume, folder, oldest, from);
    segments.#mark = mark;
    // A crash may have kept the removal of a later segment, and lost that of an earlier one.
    for (const stray of numbers) if (stray < oldest) await volume.remove(segments.#pathOf(stray));
    await segments.#readToEnd(numbers, redo);
    if (mark?.position && isBefore(segments.#end, mark.position)) throw segments.#damaged(segments.#end);
    // The previous process may have written the frame that ends a segment without syncing it.
    if (segments.#end.offset === 0 && segments.#end.segment > from.segment)
      await segments.#sync(segments.#end.segment - 1);
    await segments.#cutTornFrame();
    return segments;
  }

  /** Like `open`, with deferred syncs. The caller replays the commits afterwards, when they are known to be durable. */
  static async openDeferred(volume: Volume, folder: string, from: WalPosition): Promise<Segments> {
    const mark = new SyncMark(volume, folder);
    try {
      await mark.read();
      return await Segments.open(volume, folder, from, async () => undefined, mark);
    } catch (error) {
      await mark.close();
      throw error;
    }
  }

  /**
   * Finds where a replay without a checkpoint begins, and passes every commit from there on to `visit`. It changes no file.
   * Returns undefined unless the frames are intact up to the end of the last segment: a replay that stopped earlier would undo
   * later commits.
   */
  static async wholeFrom(
    volume: Volume,
    folder: string,
    visit: (frame: StoredFrame) => void,
  ): Promise<WalPosition | undefined> {
    const numbers = await numbersIn(volume, folder);
    const last = Math.max(WAL_START.segment, ...numbers);
    const from = { segment: Math.min(last, ...numbers), offset: 0 };
    const segments = new Segments(volume, folder, from.segment, from);
    let end = from;
    for await (const frame of segments.#frames(from)) {
      if (frame.payload.length > 0) visit(frame);
      end = positionAfter(frame);
    }
    return end.segment >= last && (await segments.#nextHeader(end)).segment > end.segment ? from : undefined;
  }

  /** Yields the complete commits after `from`, in a WAL that another process may be writing. It changes no file. */
  static async *peek(volume: Volume, folder: string, from: WalPosition): AsyncGenerator<StoredFrame> {
    for await (const frame of new Segments(volume, folder, from.segment, from).#frames(from))
      if (frame.payload.length > 0) yield frame;
  }

  /** Throws where `open` would. It changes no file. */
  static async check(volume: Volume, folder: string, from: WalPosition): Promise<void> {
    const segments = new Segments(volume, folder, from.segment, from);
    await segments.#readToEnd(await numbersIn(volume, folder), async () => undefined);
    const file = await volume.open(segments.#pathOf(segments.#end.segment));
    await segments.#checkEnd(file).finally(() => file?.close());
  }

  /** Size of the torn last frame that was found at the start. */
  get droppedBytes(): number {
    return this.#droppedBytes;
  }

  get end(): WalPosition {
    return this.#end;
  }

  get oldest(): number {
    return this.#oldest;
  }

  /**
   * Appends `frame`, whose first FRAME_HEADER_BYTES are reserved for the header, and returns its position. After NoFreeSpace
   * nothing of it is stored.
   */
  async append(frame: Bytes): Promise<WalPosition> {
    if (this.#mark !== undefined && this.#mark.position === undefined) await this.sync();
    if (this.#end.offset >= this.#volume.segmentBytes) await this.rotate();
    const position = this.#end;
    await this.#write(frame, this.#mark !== undefined);
    this.#end = { segment: position.segment, offset: position.offset + frame.length };
    return position;
  }

  /** The next frame begins a segment. */
  async rotate(): Promise<void> {
    if (this.#end.offset === 0) return;
    await this.#write(slabBytes(FRAME_HEADER_BYTES), false);
    this.#end = { segment: this.#end.segment + 1, offset: 0 };
    await this.#closeFile();
  }

  /** Defers the syncs once `commit` has made the store a member's. No frame may be appended meanwhile. */
  async deferAfter(commit: () => Promise<void>): Promise<void> {
    const mark = new SyncMark(this.#volume, this.#folder);
    try {
      await mark.write(this.#end);
      await commit();
    } catch (error) {
      await mark.close();
      throw error;
    }
    this.#mark = mark;
  }

  /** As `GenerationFolder.sync`. Frames may be appended meanwhile. */
  async sync(): Promise<void> {
    const [mark, wanted] = [this.#mark, this.#end];
    const isDone = () => mark?.position !== undefined && !isBefore(mark.position, wanted);
    if (mark === undefined || isDone()) return;
    await this.#syncs.run(async () => {
      if (isDone()) return;
      const end = this.#end;
      await this.#syncDeferred(this.#file);
      await mark.write(end);
    });
  }

  /** Throws when no frame can be appended any more. */
  checkWritable(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** The files with the frames up to `end`. Only the last has a size, since the others no longer change. */
  async filesBefore(end: WalPosition): Promise<readonly { name: string; bytes?: number }[]> {
    const ended = (await numbersIn(this.#volume, this.#folder)).filter((number) => number < end.segment);
    const last = end.offset > 0 ? [{ name: nameOf(end.segment), bytes: end.offset }] : [];
    return [...ended.map((number) => ({ name: nameOf(number) })), ...last];
  }

  /** The commits from `from` on that were appended before the call. Fault at damage, and at a segment that was removed. */
  async *since(from: WalPosition): AsyncGenerator<StoredFrame> {
    const until = this.#end;
    let reached = from;
    if (!isBefore(reached, until)) return;
    for await (const frame of this.#frames(from)) {
      if (frame.payload.length > 0) yield frame;
      reached = positionAfter(frame);
      if (!isBefore(reached, until)) return;
    }
    throw this.#damaged(reached);
  }

  /** Like `since`, but skips the commits that are damaged or removed. */
  async *intactSince(from: WalPosition): AsyncGenerator<StoredFrame> {
    const until = this.#end;
    for (let reached = from; isBefore(reached, until); reached = await this.#nextHeader(reached)) {
      for await (const frame of this.#frames(reached)) {
        if (frame.payload.length > 0) yield frame;
        reached = positionAfter(frame);
        if (!isBefore(reached, until)) return;
      }
    }
  }

  async removeBefore(segment: number): Promise<void> {
    assert(segment <= this.#end.segment, 'the segment that is being written stays');
    while (this.#oldest < segment) await this.#volume.remove(this.#pathOf(this.#oldest++));
  }

  close(): Promise<void> {
    return this.#syncs.run(async () => {
      this.#failure ??= new Fault('the storage is closed');
      await this.#closeFile();
      await this.#mark?.close();
    });
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  async #write(frame: Bytes, isDeferred: boolean): Promise<void> {
    this.checkWritable();
    const { segment, offset } = this.#end;
    const header = new DataView(frame.buffer, frame.byteOffset, FRAME_HEADER_BYTES);
    header.setUint32(0, frame.length - FRAME_HEADER_BYTES);
    header.setUint32(4, this.#volume.checksum(frame.subarray(FRAME_HEADER_BYTES)));
    header.setUint32(8, this.#volume.checksum(frame.subarray(0, 8), offset));
    if (this.#file === undefined) {
      assert(offset === 0, 'a segment with frames is open');
      this.#file = await this.#volume.create(this.#pathOf(segment));
      this.#size = 0;
    }
    const file = this.#file;
    const end = offset + frame.length;
    if (this.#isTorn) await this.#cut(file);
    try {
      this.#isTorn = true;
      await file.write(offset, frame);
      this.#isTorn = false;
      if (isDeferred) return;
      if (this.#mark !== undefined) return await this.#syncs.run(() => this.#syncDeferred(file));
      if (end > this.#size) await this.#writeAhead(file, end, frame.length);
      await file.sync();
    } catch (error) {
      if (!(error instanceof NoFreeSpace)) throw error;
      await this.#cut(file).catch((cause: unknown) => {
        // No start replays a part of a frame, so it can stay until the disk is writable again.
        if (this.#isTorn && cause instanceof NoFreeSpace) return;
        throw new Fault('a failed write could not be removed from the WAL, restart is needed', cause);
      });
      throw error;
    }
  }

  /**
   * Syncs deferred writes. A failure is fatal: the kernel may have dropped the pages and reports that only once, and their
   * commits have already succeeded.
   */
  async #syncDeferred(file: VolumeFile | undefined): Promise<void> {
    this.checkWritable();
    await file?.sync().catch((error: unknown) => {
      const why = error instanceof NoFreeSpace ? error.why : String(error);
      this.#failure =
        error instanceof Fault
          ? error
          : new Fault(`writing the storage failed, restart is needed: ${why}`, error);
      throw this.#failure;
    });
  }

  async #writeAhead(file: VolumeFile, end: number, frameBytes: number): Promise<void> {
    this.#size = end;
    const ahead = Math.floor(this.#volume.segmentBytes * AHEAD_PART);
    if (4 * frameBytes > ahead || end >= this.#volume.segmentBytes) return;
    try {
      await file.write(end, new Uint8Array(ahead));
      this.#size += ahead;
    } catch (error) {
      if (!(error instanceof NoFreeSpace)) throw error;
    }
  }

  async #cut(file: VolumeFile): Promise<void> {
    await file.truncate(this.#end.offset);
    this.#size = this.#end.offset;
    await (this.#mark === undefined ? file.sync() : this.#syncs.run(() => this.#syncDeferred(file)));
    this.#isTorn = false;
  }

  async #sync(segment: number): Promise<void> {
    const file = await this.#volume.open(this.#pathOf(segment));
    await file?.sync().finally(() => file.close());
  }

  /** `numbers` are the segments that exist. */
  async #readToEnd(numbers: readonly number[], redo: (frame: StoredFrame) => Promise<void>): Promise<void> {
    for await (const frame of this.#frames(this.#end)) {
      if (frame.payload.length > 0) await redo(frame);
      this.#end = positionAfter(frame);
    }
    if (numbers.some((number) => number > this.#end.segment)) throw this.#damaged(this.#end);
  }

  /** Throws unless at most a torn frame follows the end. `file` is its segment. */
  async #checkEnd(file: VolumeFile | undefined): Promise<void> {
    const { segment, offset } = this.#end;
    if (file === undefined && offset === 0) return;
    if (file === undefined) throw new LostFile(`the storage file ${this.#pathOf(segment)} is missing`);
    const size = await file.size();
    if (size < offset) throw this.#damaged(this.#end);
    if (this.#mark?.position !== undefined) return;
    const rest = await file.read(offset, size - offset);
    this.#droppedBytes = rest.findLastIndex((byte) => byte !== 0) + 1;
    // Without its mark, a member cannot tell whether the tables have that commit.
    if (this.#mark !== undefined && this.#droppedBytes > 0) throw this.#damaged(this.#end);
    // No header is all zeros.
    for (let at = this.#droppedBytes - 1; at > 0; at--) {
      if (uint32At(rest, at) <= rest.length && this.#payloadAt(rest, at, offset + at))
        throw this.#damaged(this.#end);
    }
  }

  /** Truncates the WAL after its last intact frame. That also syncs the frame, which the previous process may have left unsynced. */
  async #cutTornFrame(): Promise<void> {
    const file = await this.#volume.open(this.#pathOf(this.#end.segment));
    this.#file = file;
    try {
      await this.#checkEnd(file);
      if (file !== undefined) await this.#cut(file);
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** Yields the frames up to the first that is not intact. */
  async *#frames(from: WalPosition): AsyncGenerator<StoredFrame> {
    for (let { segment, offset } = from; ; segment++, offset = 0) {
      const file = await this.#volume.open(this.#pathOf(segment));
      if (file === undefined) return;
      try {
        let chunk = EMPTY;
        for (let at = 0, isLast = false; !isLast;) {
          if (at + FRAME_HEADER_BYTES > chunk.length) [chunk, at] = [await file.read(offset, READ_BYTES), 0];
          if (!this.#isHeader(chunk, at, offset)) return;
          const length = FRAME_HEADER_BYTES + uint32At(chunk, at);
          if (at + length > chunk.length)
            [chunk, at] = [await file.read(offset, Math.max(length, READ_BYTES)), 0];
          const payload = this.#payloadAt(chunk, at, offset);
          if (payload === undefined) return;
          yield { position: { segment, offset }, payload, end: offset + length };
          isLast = payload.length === 0;
          at += length;
          offset += length;
        }
      } finally {
        await file.close();
      }
    }
  }

  /** Finds where a frame may begin after the damaged one at this position: in its segment, or else at the start of the next. */
  async #nextHeader({ segment, offset }: WalPosition): Promise<WalPosition> {
    const next = { segment: segment + 1, offset: 0 };
    const file = await this.#volume.open(this.#pathOf(segment));
    if (file === undefined) return next;
    try {
      const size = await file.size();
      const header = await file.read(offset, FRAME_HEADER_BYTES);
      const skipped = this.#isHeader(header, 0, offset) ? FRAME_HEADER_BYTES + uint32At(header, 0) : 1;
      for (let from = offset + skipped; from < size; from += READ_BYTES) {
        const chunk = await file.read(from, READ_BYTES + FRAME_HEADER_BYTES);
        for (let at = 0; at < Math.min(READ_BYTES, chunk.length); at++) {
          const length = uint32At(chunk, at);
          if (length > 0 && length < size && this.#isHeader(chunk, at, from + at))
            return { segment, offset: from + at };
        }
      }
      return next;
    } finally {
      await file.close();
    }
  }

  #isHeader(bytes: Bytes, at: number, offset: number): boolean {
    if (at + FRAME_HEADER_BYTES > bytes.length) return false;
    return this.#volume.checksum(bytes.subarray(at, at + 8), offset) === uint32At(bytes, at + 8);
  }

  #payloadAt(bytes: Bytes, at: number, offset: number): Bytes | undefined {
    if (!this.#isHeader(bytes, at, offset)) return undefined;
    const length = uint32At(bytes, at);
    const payload = bytes.subarray(at + FRAME_HEADER_BYTES, at + FRAME_HEADER_BYTES + length);
    const isWhole = payload.length === length && this.#volume.checksum(payload) === uint32At(bytes, at + 4);
    return isWhole ? payload : undefined;
  }

  #pathOf(segment: number): string {
    return `${this.#folder}/${nameOf(segment)}`;
  }

  #damaged({ segment, offset }: WalPosition): Fault {
    return new LostFile(
      `the storage file ${this.#pathOf(segment)} is damaged at byte ${offset}, before intact commits`,
    );
  }
}

function nameOf(segment: number): string {
  return `wal-${String(segment).padStart(8, '0')}`;
}

async function numbersIn(volume: Volume, folder: string): Promise<readonly number[]> {
  return (await volume.list(folder)).flatMap((name) => SEGMENT_NAME.exec(name)?.[1] ?? []).map(Number);
}

/** Where the next frame begins. */
function positionAfter({ position: { segment }, payload, end }: StoredFrame): WalPosition {
  return payload.length > 0 ? { segment, offset: end } : { segment: segment + 1, offset: 0 };
}

function isBefore(a: WalPosition, b: WalPosition): boolean {
  return a.segment < b.segment || (a.segment === b.segment && a.offset < b.offset);
}

function uint32At(bytes: Bytes, at: number): number {
  const byte = (i: number) => bytes[at + i] ?? 0;
  return ((byte(0) << 24) | (byte(1) << 16) | (byte(2) << 8) | byte(3)) >>> 0;
}
