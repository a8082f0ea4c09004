/**
 * Sends and receives frames on a TLS socket. A frame is a message that is preceded by its length. A length over the limit ends
 * the connection before any memory is allocated for it. Both directions have backpressure: `send` waits for buffer space, and
 * only a little is read ahead of `receive`.
 */
import type { TLSSocket } from 'node:tls';
import type { Bytes } from '@holdfast/core/base/bytes';
import { FRAME_BYTES_MAX } from '@holdfast/core/base/limits';
import { Fault } from '@holdfast/core/base/refusal';
import type { Connection, FrameBuffers } from '@holdfast/core/replication/link/network';
import { PIECE_BYTES_MAX } from '@holdfast/core/storage/ledger/copy/by-files';
import { FrameAssembler, LENGTH_BYTES } from './frame-assembler.ts';

/** A socket reports only whole writes, so a larger frame is written in parts of this size, one after the other. */
const PART_BYTES = 128 * 1024;
/** Bytes read ahead of `receive` before the socket is paused. */
const READ_AHEAD_BYTES = 2 * 1024 * 1024;
/** TCP keep-alive, so that the kernel also detects a dead link after this long without traffic, ms. */
const KEEP_ALIVE_MS = 10_000;

/** The size of a pooled buffer: the largest piece of a file that one frame can hold, plus the frame's other fields. */
const BUFFER_BYTES: number = PIECE_BYTES_MAX + 64;
const IDLE_MAX = 16;

/**
 * Reuses the memory of one connection's largest frames. A file copy moves hundreds of them a second, and fresh memory for each
 * costs more in page faults and garbage collection than its encryption does.
 */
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

export class FrameSocket implements Connection {
  readonly remoteAddress: string;
  readonly peerCertificate: Bytes;
  readonly buffers: FrameBuffers = new FramePool();
  readonly #socket: TLSSocket;
  readonly #frames: FrameAssembler;
  /** A frame that is being written in parts, and those that wait behind it. */
  readonly #outbox: Bytes[] = [];
  #sent = 0;
  #received = 0;
  #failure: Fault | undefined;
  #ended = false;
  /** Wakes the callers that wait in `receive` or `send`. */
  #wake: (() => void)[] = [];

  /** `receiveBytesMax`: the largest frame that the other side may send. */
  constructor(
    socket: TLSSocket,
    remoteAddress: string,
    peerCertificate: Bytes,
    receiveBytesMax: number = FRAME_BYTES_MAX,
  ) {
    this.#socket = socket;
    this.#frames = new FrameAssembler(receiveBytesMax, this.buffers);
    this.remoteAddress = remoteAddress;
    this.peerCertificate = peerCertificate;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.on('data', (chunk: Buffer) => this.feed(chunk));
    socket.on('drain', () => this.#wakeWaiters());
    socket.on('end', () => this.#end());
    socket.on('close', () => this.#end());
    socket.on('error', (error) => {
      this.#failure ??= new Fault(`connection to ${remoteAddress} failed`, error);
      this.#end();
    });
  }

  get bytesSent(): number {
    return this.#sent;
  }

  get bytesReceived(): number {
    return this.#received;
  }

  /** Takes bytes that the socket has read, and keeps no reference to them. */
  feed(chunk: Bytes): void {
    this.#received += chunk.length;
    const tooLong = this.#frames.push(chunk);
    if (tooLong !== undefined) {
      this.#failure ??= new Fault(`${this.remoteAddress} sent a frame of ${tooLong} bytes`);
      this.close();
    }
    if (this.#frames.waitingBytes > READ_AHEAD_BYTES) this.#socket.pause();
    if (this.hasFrame()) this.#wakeWaiters();
  }

  async send(frame: Bytes): Promise<void> {
    if (frame.length > FRAME_BYTES_MAX)
      throw new Fault(`a frame of ${frame.length} bytes is too large to send`);
    if (this.#ended || this.#socket.destroyed) throw this.#closedError();
    if (this.#outbox.length === 0 && frame.length <= PART_BYTES) this.#write(frame, 0);
    else if (this.#outbox.push(frame) === 1) this.#flush(0);
    while (this.#outbox.length > 0 || this.#socket.writableNeedDrain) {
      if (this.#ended || this.#socket.destroyed) throw this.#closedError();
      await this.#nextChange();
    }
  }

  async receive(): Promise<Bytes | undefined> {
    for (;;) {
      const frame = this.#frames.take();
      // The next frames arrive while the caller works on this one.
      if (this.#frames.waitingBytes <= READ_AHEAD_BYTES && this.#socket.isPaused()) this.#socket.resume();
      if (frame !== undefined) return frame;
      if (this.#ended) {
        if (this.#failure !== undefined) throw this.#failure;
        return undefined;
      }
      await this.#nextChange();
    }
  }

  hasFrame(): boolean {
    return this.#frames.waitingBytes > 0;
  }

  close(): void {
    this.#end();
    this.#socket.destroy();
  }

  /** Writes the outbox, from `offset` in its first frame on. */
  #flush(offset: number): void {
    const [frame] = this.#outbox;
    if (frame === undefined) {
      this.#wakeWaiters();
      return;
    }
    this.#write(frame, offset, () => {
      const isWritten = offset + PART_BYTES >= frame.length;
      if (isWritten) {
        this.#outbox.shift();
        this.buffers.recycle(frame);
      }
      this.#flush(isWritten ? 0 : offset + PART_BYTES);
    });
  }

  /** Writes one part of `frame`. The first part is preceded by the frame's length. */
  #write(frame: Bytes, offset: number, written?: () => void): void {
    const part = frame.subarray(offset, offset + PART_BYTES);
    const length = Buffer.allocUnsafe(offset === 0 ? LENGTH_BYTES : 0);
    this.#socket.cork();
    if (offset === 0) {
      length.writeUInt32BE(frame.length);
      this.#socket.write(length);
    }
    this.#socket.write(part, (error) => {
      if (error) return;
      this.#sent += length.length + part.length;
      written?.();
    });
    this.#socket.uncork();
  }

  #closedError(): Fault {
    return this.#failure ?? new Fault(`the connection to ${this.remoteAddress} is closed`);
  }

  #end(): void {
    this.#ended = true;
    this.#wakeWaiters();
  }

  #wakeWaiters(): void {
    const waiting = this.#wake;
    this.#wake = [];
    for (const wake of waiting) wake();
  }

  #nextChange(): Promise<void> {
    return new Promise((resolve) => this.#wake.push(resolve));
  }
}
