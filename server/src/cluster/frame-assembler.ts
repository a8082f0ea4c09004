/** Splits a byte stream into frames. Each is a four-byte big-endian length, followed by that many bytes. */
import type { Bytes } from '@holdfast/core/base/bytes';
import type { FrameBuffers } from '@holdfast/core/replication/link/network';

export const LENGTH_BYTES = 4;
/** What an array costs besides its content, so that a flood of empty frames counts too. */
const OVERHEAD_BYTES = 256;

export class FrameAssembler {
  readonly #bytesMax: number;
  readonly #buffers: FrameBuffers;
  readonly #length = Buffer.alloc(LENGTH_BYTES);
  readonly #complete: Bytes[] = [];
  #completeBytes = 0;
  /** The array being filled: the length, or the frame that follows it. */
  #target: Bytes = this.#length;
  #filled = 0;

  constructor(bytesMax: number, buffers: FrameBuffers) {
    this.#bytesMax = bytesMax;
    this.#buffers = buffers;
  }

  /** Memory of the frames that wait for `take`; 0 when there is none. */
  get waitingBytes(): number {
    return this.#completeBytes;
  }

  /**
   * Adds a copy of `chunk`. If a frame's length exceeds the limit, returns that length and allocates nothing; the stream ends
   * there.
   */
  push(chunk: Bytes): number | undefined {
    for (let at = 0; ;) {
      const part = chunk.subarray(at, at + this.#target.length - this.#filled);
      this.#target.set(part, this.#filled);
      this.#filled += part.length;
      at += part.length;
      if (this.#filled < this.#target.length) return undefined;
      if (this.#target === this.#length) {
        const length = this.#length.readUInt32BE(0);
        if (length > this.#bytesMax) return length;
        this.#target = this.#buffers.take(length) ?? new Uint8Array(length);
      } else {
        this.#complete.push(this.#target);
        this.#completeBytes += OVERHEAD_BYTES + this.#target.length;
        this.#target = this.#length;
      }
      this.#filled = 0;
    }
  }

  /** Removes and returns the oldest complete frame, if there is one. */
  take(): Bytes | undefined {
    const frame = this.#complete.shift();
    if (frame !== undefined) this.#completeBytes -= OVERHEAD_BYTES + frame.length;
    return frame;
  }
}
