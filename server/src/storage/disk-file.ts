/**
 * A file of the embedded store. Small reads and writes run on the main thread, and all others on the thread pool. `DirectReads`
 * sends small reads there too while the disk is slow.
 */
import { close, fdatasync, fstat, ftruncate, read, readSync, write, writeSync } from 'node:fs';
import { promisify } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import { slabBytes } from '@holdfast/core/base/slab';
import { NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import type { VolumeFile } from '@holdfast/core/storage/engine/volume';
import type { DirectReads } from './direct-reads.ts';
import { transientDiskProblem } from './free-space.ts';

/** Up to this size, a direct copy to or from the page cache is faster than a round trip to the thread pool. */
const DIRECT_BYTES_MAX: number = 64 * 1024;

/** Closes the descriptor of a file that is garbage-collected without `close`. */
const abandoned = new FinalizationRegistry<number>((descriptor) => close(descriptor, () => undefined));

export class DiskFile implements VolumeFile {
  readonly descriptor: number;
  readonly #path: string;
  readonly #direct: DirectReads;
  /** Operations in the thread pool. `close` waits for them, so that the descriptor is not reused while they run. */
  readonly #running = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(descriptor: number, path: string, direct: DirectReads) {
    this.descriptor = descriptor;
    this.#path = path;
    this.#direct = direct;
    abandoned.register(this, descriptor, this);
  }

  async size(): Promise<number> {
    return (await this.#pooled(() => promisify(fstat)(this.descriptor), readError)).size;
  }

  read(offset: number, length: number, buffer?: Bytes): Promise<Bytes> {
    const pooled = () => this.#pooled(() => this.#readAll(offset, length, buffer), readError);
    return length > DIRECT_BYTES_MAX
      ? pooled()
      : this.#direct.read(() => this.readNow(offset, length, buffer), pooled);
  }

  readNow(offset: number, length: number, buffer?: Bytes): Bytes {
    this.#assertOpen();
    return readNow(this.descriptor, this.#path, offset, length, buffer);
  }

  async write(offset: number, bytes: Bytes): Promise<void> {
    const pooled = (at: number) =>
      this.#pooled(
        () => promisify(write)(this.descriptor, bytes, at, bytes.length - at, offset + at),
        writeError,
      );
    for (let at = 0; at < bytes.length;)
      at +=
        bytes.length > DIRECT_BYTES_MAX
          ? (await pooled(at)).bytesWritten
          : this.#writeNow(offset + at, bytes.subarray(at));
  }

  truncate(length: number): Promise<void> {
    return this.#pooled(() => promisify(ftruncate)(this.descriptor, length), writeError);
  }

  sync(): Promise<void> {
    return this.#pooled(() => syncData(this.descriptor), writeError);
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    abandoned.unregister(this);
    await Promise.allSettled(this.#running);
    // An error is harmless: everything that must be durable has been synced.
    await promisify(close)(this.descriptor).catch(() => undefined);
  }

  async #readAll(offset: number, length: number, buffer: Bytes | undefined): Promise<Bytes> {
    const bytes = buffer?.subarray(0, length) ?? new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
    for (let at = 0; at < length;) {
      const { bytesRead } = await readPart(this.descriptor, bytes, at, length - at, offset + at);
      if (bytesRead === 0) return bytes.subarray(0, at);
      at += bytesRead;
    }
    return bytes;
  }

  #writeNow(offset: number, bytes: Bytes): number {
    try {
      this.#assertOpen();
      return writeSync(this.descriptor, bytes, 0, bytes.length, offset);
    } catch (error) {
      throw writeError(error, this.#path);
    }
  }

  async #pooled<T>(call: () => Promise<T>, toError: (error: unknown, path: string) => Error): Promise<T> {
    this.#assertOpen();
    const running = call();
    this.#running.add(running);
    try {
      return await running;
    } catch (error) {
      throw toError(error, this.#path);
    } finally {
      this.#running.delete(running);
    }
  }

  #assertOpen(): void {
    if (this.#isClosed) throw new Fault(`the storage file ${this.#path} is closed`);
  }
}

/** Wraps one of the writer's descriptors for a request worker, which may block on the disk. The writer still owns the descriptor. */
export function borrowedFile(descriptor: number): Pick<VolumeFile, 'read' | 'readNow'> {
  const read = (offset: number, length: number) =>
    readNow(descriptor, 'a file of the writer', offset, length);
  return { readNow: read, read: async (offset, length) => read(offset, length) };
}

function readNow(descriptor: number, path: string, offset: number, length: number, buffer?: Bytes): Bytes {
  const bytes = buffer?.subarray(0, length) ?? slabBytes(length);
  try {
    for (let at = 0, count = -1; at < length; at += count) {
      count = readSync(descriptor, bytes, at, length - at, offset + at);
      if (count === 0) return bytes.subarray(0, at);
    }
    return bytes;
  } catch (error) {
    throw readError(error, path);
  }
}

const syncData = promisify(fdatasync);
const readPart = promisify(read);

/**
 * Converts a write error: to a refusal if the disk may accept a later write, and otherwise to Fault, because the file's content
 * is unknown.
 */
export function writeError(error: unknown, path: string): Error {
  if (error instanceof NoFreeSpace || error instanceof Fault) return error;
  const reason = transientDiskProblem(error);
  if (reason !== undefined) return new NoFreeSpace(reason);
  return new Fault(`writing the storage failed, restart is needed: ${messageOf(error)} (${path})`, error);
}

/** Converts a read error to Fault. */
export function readError(error: unknown, path: string): Fault {
  return new Fault(`reading the storage failed: ${messageOf(error)} (${path})`, error);
}
