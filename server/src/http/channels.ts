/**
 * Multiplexes byte streams over one connection between two nodes (docs/formats/forwarding.md). A relayed subscription then needs
 * no TLS handshake, and the events of one commit share a system call.
 *
 * Invariants
 *   -    A channel that is not read holds up no other: its writer waits for credit.
 *   -    All channels fail when the other node is silent. A subscriber would take that silence for "no change".
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

export const HEARTBEAT_MS = 5_000;
export const MISSED_HEARTBEATS_MAX = 3;

const KIND = { open: 1, data: 2, credit: 3, close: 4, heartbeat: 5 } as const;
const HEAD_BYTES = 9;
const PAYLOAD_BYTES_MAX = 0xffff;
/** One credit acknowledges this much. A writer waits while two are outstanding. */
const CREDIT_BYTES = 32 * 1024;
const NOTHING: Buffer = Buffer.alloc(0);

type Frame = { readonly kind: number; readonly id: number; readonly payload: Buffer };
type Send = (kind: number, payload?: Buffer) => void;

/** One connection and the channels that it carries. It sends heartbeats, and closes when the other node misses too many. */
export class Channels {
  readonly #socket: Socket;
  readonly #accept: ((channel: Channel) => void) | undefined;
  readonly #open = new Map<number, Channel>();
  #outgoing: Frame[] = [];
  #partial: Buffer;
  #lastId = 0;
  #missed = 0;

  /** `early` has been read from `socket` already. The side without `accept` opens the channels, and ends an idle connection. */
  constructor(socket: Socket, early: Buffer, accept?: (channel: Channel) => void) {
    this.#socket = socket;
    this.#partial = early;
    this.#accept = accept;
    const heartbeats = setInterval(() => this.#beat(), HEARTBEAT_MS).unref();
    socket.setTimeout(0).setNoDelay(true).unref();
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', () => socket.destroy()).on('end', () => socket.destroy());
    socket.once('close', () => {
      clearInterval(heartbeats);
      for (const channel of this.#open.values()) channel.receive(KIND.close, NOTHING);
    });
  }

  isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** Opens a new channel to the other node. */
  open(): Channel {
    const id = ++this.#lastId;
    this.#send({ kind: KIND.open, id, payload: NOTHING });
    return this.#add(id);
  }

  #add(id: number): Channel {
    const channel = new Channel(this.#socket, (kind, payload = NOTHING) => this.#send({ kind, id, payload }));
    this.#open.set(id, channel);
    return channel.once('close', () => this.#open.delete(id));
  }

  #beat(): void {
    const isIdle = this.#accept === undefined && this.#open.size === 0;
    if (isIdle || ++this.#missed >= MISSED_HEARTBEATS_MAX) this.#socket.destroy();
    else this.#send({ kind: KIND.heartbeat, id: 0, payload: NOTHING });
  }

  #send(frame: Frame): void {
    if (this.#outgoing.push(frame) === 1) process.nextTick(() => this.#flush());
  }

  #flush(): void {
    const frames = this.#outgoing;
    this.#outgoing = [];
    if (this.isClosed()) return;
    const bytes = Buffer.allocUnsafe(
      frames.reduce((sum, { payload }) => sum + HEAD_BYTES + payload.length, 0),
    );
    let at = 0;
    for (const { kind, id, payload } of frames) {
      at = bytes.writeUInt8(kind, at);
      at = bytes.writeUIntBE(id, at, 6);
      at = bytes.writeUInt16BE(payload.length, at);
      at += payload.copy(bytes, at);
    }
    this.#socket.write(bytes);
  }

  #receive(chunk: Buffer): void {
    this.#missed = 0;
    const bytes = this.#partial.length === 0 ? chunk : Buffer.concat([this.#partial, chunk]);
    let at = 0;
    while (at + HEAD_BYTES <= bytes.length) {
      const end = at + HEAD_BYTES + bytes.readUInt16BE(at + 7);
      if (end > bytes.length) break;
      const kind = bytes.readUInt8(at);
      const id = bytes.readUIntBE(at + 1, 6);
      const channel = this.#open.get(id);
      if (channel !== undefined) channel.receive(kind, bytes.subarray(at + HEAD_BYTES, end));
      else if (kind === KIND.open) this.#accept?.(this.#add(id));
      at = end;
    }
    this.#partial = bytes.subarray(at);
  }
}

/** One stream, which acts as a socket for Node's HTTP client and server. It cannot be half closed. */
export class Channel extends Duplex {
  /** The connection that carries it. */
  readonly carrier: Socket;
  /** Undefined once either side has closed. */
  #send: Send | undefined;
  /** Bytes that no credit has acknowledged yet. */
  #sent = 0;
  #received = 0;
  #waitingWrite: (() => void) | undefined;

  constructor(carrier: Socket, send: Send) {
    super({ allowHalfOpen: false });
    this.carrier = carrier;
    this.#send = send;
  }

  /** Does nothing: the connection's heartbeats replace a timeout. */
  setTimeout(): this {
    return this;
  }

  /** Handles a frame that has arrived for this channel. */
  receive(kind: number, payload: Buffer): void {
    if (this.#send === undefined) return;
    if (kind === KIND.data) {
      this.#received += payload.length;
      // Copy the payload if it will be buffered, because a view would keep the whole socket chunk in memory.
      this.push(this.isPaused() ? new Uint8Array(payload) : payload);
    } else if (kind === KIND.credit) {
      this.#sent -= CREDIT_BYTES;
      this.#finishWrite();
    } else if (kind === KIND.close) {
      this.#send = undefined;
      this.push(null);
      this.#finishWrite();
    }
  }

  override _read(): void {
    for (; this.#received >= CREDIT_BYTES; this.#received -= CREDIT_BYTES) this.#send?.(KIND.credit);
  }

  /** Sends all buffered chunks at once. The write completes only when the peer has acknowledged enough of them. */
  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    for (const { chunk } of chunks) {
      this.#sent += chunk.length;
      for (let at = 0; at < chunk.length; at += PAYLOAD_BYTES_MAX)
        this.#send?.(KIND.data, chunk.subarray(at, at + PAYLOAD_BYTES_MAX));
    }
    this.#waitingWrite = done;
    this.#finishWrite();
  }

  override _final(done: () => void): void {
    done();
    this.destroy();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#send?.(KIND.close);
    this.#send = undefined;
    done(error);
  }

  #finishWrite(): void {
    if (this.#send !== undefined && this.#sent >= 2 * CREDIT_BYTES) return;
    const done = this.#waitingWrite;
    this.#waitingWrite = undefined;
    done?.();
  }
}
