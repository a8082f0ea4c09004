/**
 * Reuses the memory of one connection's largest frames. A file copy moves hundreds of them a second, and fresh memory for each
 * costs more in page faults and garbage collection than its encryption does.
 */
import type { Bytes } from '@holdfast/core/base/bytes';
import type { FrameBuffers } from '@holdfast/core/replication/link/network';
import { PIECE_BYTES_MAX } from '@holdfast/core/storage/ledger/copy/by-files';

/** The size of a pooled buffer: the largest piece of a file that one frame can hold, plus the frame's other fields. */
const BUFFER_BYTES: number = PIECE_BYTES_MAX + 64;
const IDLE_MAX = 16;

export class FramePool implements FrameBuffers {
  readonly #lent = new WeakSet<ArrayBufferLike>();
  readonly #idle: ArrayBufferLike[] = [];

  /** Lends a buffer for a frame of `length` bytes. Returns undefined unless the frame has about the size of a file piece. */
  take(length: number): Bytes | undefined {
    if (length < PIECE_BYTES_MAX || length > BUFFER_BYTES) return undefined;
    const buffer = this.#idle.pop() ?? new ArrayBuffer(BUFFER_BYTES);
    this.#lent.add(buffer);
    return new Uint8Array(buffer, 0, length);
  }

  /** Takes back a buffer that `take` has lent. Any other is ignored. */
  recycle({ buffer }: Bytes): void {
    if (this.#lent.delete(buffer) && this.#idle.length < IDLE_MAX) this.#idle.push(buffer);
  }
}
