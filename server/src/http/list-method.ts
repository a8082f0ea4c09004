/**
 * Support for the method LIST, which Vault's clients send and Node's HTTP parser cannot be configured to accept. A connection
 * that uses it continues through a stream that rewrites it to LINK, a method of the same length that the parser knows and Vault
 * does not use. Connections that never send LIST pay nothing. SCAN is rewritten to BIND, and RECOVER to REBIND.
 */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { Server as HttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Charge } from '@holdfast/core/base/charge';

/** Node's error for bytes that its parser rejected. */
type ParseError = Error & { readonly code?: string; readonly rawPacket?: Buffer };
/** Node's HTTP server attaches the response to its socket until the response is finished. */
export type HttpSocket = Socket & {
  readonly _httpMessage?: ServerResponse | null;
  /** The account of the latest request. */
  charge?: Charge;
};

/** Each method that Node's parser rejects, with the substitute (`shown`) that the parser gets in its place. */
const STAND_INS = [
  { method: 'LIST', begins: /^list /i, shown: 'LINK' },
  { method: 'SCAN', begins: /^SCAN /, shown: 'BIND' },
  { method: 'RECOVER', begins: /^RECOVER /, shown: 'REBIND' },
] as const;
const METHOD_BYTES_MAX = 8;
/** A real LINK, BIND or REBIND is rewritten to this, so that it stays an unsupported method. */
const UNSERVED = 'LOCK';

/** The connection as the parser sees it. Requests begin where a chunk does, except those sent ahead (pipelined). */
class ListConnection extends Duplex {
  readonly #socket: Socket;
  /** The latest request. Once it is complete, the next one begins. Undefined while the parser reads headers. */
  #latest: Pick<IncomingMessage, 'complete'> | undefined = { complete: true };

  /** The real connection, for properties such as the TLS certificates. */
  get socket(): Socket {
    return this.#socket instanceof ListConnection ? this.#socket.socket : this.#socket;
  }

  constructor(socket: Socket) {
    super({ allowHalfOpen: true });
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      if (!this.push(this.#translated(chunk))) socket.pause();
    });
    socket.once('end', () => this.push(null));
    socket.once('error', (error) => this.destroy(error));
    socket.once('close', () => this.destroy());
    socket.on('timeout', () => this.emit('timeout'));
    socket.on('drain', () => this.emit('drain'));
  }

  get remoteAddress(): string | undefined {
    return this.#socket.remoteAddress;
  }

  get remotePort(): number | undefined {
    return this.#socket.remotePort;
  }

  get encrypted(): boolean {
    return 'encrypted' in this.#socket && this.#socket.encrypted === true;
  }

  /**
   * Records the request that the parser has read. Waiting for the end of its response would be too late: a client may send again
   * before this process learns of it.
   */
  parsed(request: IncomingMessage | undefined): void {
    this.#latest = request;
  }

  setTimeout(ms: number, listener?: () => void): this {
    this.#socket.setTimeout(ms);
    if (listener !== undefined) this.once('timeout', listener);
    return this;
  }

  setNoDelay(on?: boolean): this {
    this.#socket.setNoDelay(on);
    return this;
  }

  setKeepAlive(on?: boolean, delayMs?: number): this {
    this.#socket.setKeepAlive(on, delayMs);
    return this;
  }

  destroySoon(): void {
    if (this.writableFinished) this.destroy();
    else this.once('finish', () => this.destroy()).end();
  }

  /** `chunk` with the method replaced when a request begins in it. */
  #translated(chunk: Buffer): Buffer {
    if (this.#latest?.complete !== true) return chunk;
    this.#latest = undefined;
    const head = headOf(chunk);
    const isStandIn = STAND_INS.some(({ shown }) => head.startsWith(`${shown} `));
    const shown = isStandIn ? UNSERVED : STAND_INS.find(({ begins }) => begins.test(head))?.shown;
    return shown === undefined
      ? chunk
      : Buffer.concat([Buffer.from(shown, 'latin1'), chunk.subarray(head.indexOf(' '))]);
  }

  /** Feeds in the bytes that the first parser rejected, before any that follow. */
  begin(refused: Buffer): void {
    this.push(this.#translated(refused));
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#socket.write(chunk, done);
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#socket.end(() => done());
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#socket.destroy();
    done(error);
  }
}

/** Names of the listeners that node's HTTP server puts on a connection; TLS has its own, which stay. */
export const HTTP_LISTENER: RegExp = /^(?:bound )?(?:socketOn[A-Z]\w*|ondrain|onSocketResume|onSocketPause)$/;

/**
 * Detaches the connection from the HTTP server. Its close listener is called, because that frees the parser and its timers. Node
 * has no public API for this; this file's tests detect a version that differs.
 */
export function releaseParser(socket: Socket): void {
  for (const event of socket.eventNames()) {
    for (const listener of socket.rawListeners(event) as ((...args: unknown[]) => void)[]) {
      if (!HTTP_LISTENER.test(listener.name)) continue;
      socket.removeListener(event, listener);
      if (event === 'close') listener.call(socket, false);
    }
  }
  socket.setTimeout(0);
}

/**
 * Continues a connection whose parser rejected LIST. Returns false, and does nothing, for any other error. Call it from the
 * server's `clientError`.
 */
export function continueWithList(server: Server | HttpsServer, error: ParseError, socket: Socket): boolean {
  if (error.code !== 'HPE_INVALID_METHOD' || error.rawPacket === undefined) return false;
  const refused = error.rawPacket;
  if (!STAND_INS.some(({ begins }) => begins.test(headOf(refused)))) return false;
  afterResponse(socket, () => takeOver(server, socket, refused));
  return true;
}

/**
 * Calls `next` once the socket's current response has finished. Over TLS a quick client sends again before that, and a new parser
 * would destroy the connection.
 */
export function afterResponse({ _httpMessage: response }: HttpSocket, next: () => void): void {
  if (response?.writableEnded) response.once('finish', next);
  else next();
}

function takeOver(server: Server | HttpsServer, socket: Socket, refused: Buffer): void {
  if (socket.destroyed) return;
  releaseParser(socket);
  // Only the newest stream may translate, or it would mistake the substitute for a real LINK.
  if (socket instanceof ListConnection) socket.parsed(undefined);
  const connection = new ListConnection(socket);
  server.emit(server instanceof HttpsServer ? 'secureConnection' : 'connection', connection);
  connection.begin(refused);
}

/** The real connection of a request, even below the translating stream. */
export function socketOf({ socket }: IncomingMessage): Socket {
  return socket instanceof ListConnection ? socket.socket : socket;
}

/** Restores a request's real method. Call it first for every request. */
export function restoreMethod(request: IncomingMessage): void {
  const connection: unknown = request.socket;
  if (!(connection instanceof ListConnection)) return;
  request.method = STAND_INS.find(({ shown }) => shown === request.method)?.method ?? request.method;
  connection.parsed(request);
}

function headOf(chunk: Buffer): string {
  return chunk.toString('latin1', 0, METHOD_BYTES_MAX);
}
