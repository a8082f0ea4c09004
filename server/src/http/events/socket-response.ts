/**
 * The response object for the WebSocket handshake of an event subscription. If the response is a stream of event frames, the
 * connection becomes a WebSocket. Any other response is sent as HTTP, and closes the connection.
 */
import { type IncomingMessage, STATUS_CODES, validateHeaderName, validateHeaderValue } from 'node:http';
import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import { badRequest } from '@holdfast/core/base/refusal';
import { type WebSocket, WebSocketServer } from 'ws';
import type { HttpResponse } from '../messages.ts';
import { refusalResult } from '../write-response.ts';
import { CLOSE, FRAME, FRAMES_HEADER, readFrames } from './frames.ts';

/** Vault's ping interval, which keeps the connection open at load balancers. */
export const PING_MS = 30_000;
/**
 * Pings that may go unanswered before the connection is closed. It is high because clients answer only while they read, and Vault
 * Proxy first refreshes its whole cache.
 */
export const UNANSWERED_PINGS_MAX = 10;
/** Time for the client to read the last bytes and close its side, ms. */
const CLOSE_MS_MAX = 2_000;
/** Clients send only control frames. */
const INBOUND_BYTES_MAX = 1024;

const NOT_IN_UPGRADE = new RegExp(`^(?:content-type|${FRAMES_HEADER}):`, 'i');

export class SocketResponse extends Writable implements HttpResponse {
  readonly req: IncomingMessage;
  headersSent = false;
  readonly #socket: Socket;
  readonly #early: Buffer;
  #webSocket: WebSocket | undefined;
  #partialFrame: Buffer | undefined;

  /** `early` is what the client has sent after the request headers. */
  constructor(request: IncomingMessage, early: Buffer) {
    super();
    this.req = request;
    this.#socket = request.socket;
    this.#early = early;
    this.#socket.once('close', () => this.destroy()).once('timeout', () => this.destroy());
    // As on Node's own response, a write to a client that has gone is no error of the process.
    this.on('error', () => undefined);
  }

  /** Throws for an invalid header as Node's does, while the HTTP front end can still send an error response. */
  writeHead(status: number, _reason: string | undefined, headers: string[]): void {
    const lines: string[] = [];
    for (let at = 0; at < headers.length; at += 2) {
      const [name = '', value = ''] = headers.slice(at, at + 2);
      validateHeaderName(name);
      validateHeaderValue(name, value);
      if (name.toLowerCase() !== 'connection') lines.push(`${name}: ${value}`);
    }
    this.headersSent = true;
    if (lines.some((line) => line.toLowerCase().startsWith(`${FRAMES_HEADER}:`)))
      this.#upgrade(lines.filter((line) => !NOT_IN_UPGRADE.test(line)));
    else this.#writeHttpHead(status, lines);
  }

  /** Does nothing, because `writeHead` has already sent the headers. */
  flushHeaders(): void {}

  setTimeout(ms: number): void {
    this.#socket.setTimeout(ms);
  }

  /** Closes the WebSocket for a server shutdown. If the handshake is still in progress, the HTTP front end responds to it instead. */
  shutDown(): void {
    this.#close(CLOSE.unavailable, 'the server is shutting down');
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
    const socket = this.#socket;
    try {
      if (this.#webSocket === undefined) socket.write(chunk);
      else this.#send(this.#webSocket, chunk);
    } catch (cause) {
      done(new Error('malformed event frame', { cause }));
      return;
    }
    if (socket.writableNeedDrain) socket.once('drain', done);
    else done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const socket = this.#socket;
    if (!socket.destroyed) {
      // Without effect after a close frame.
      if (this.#webSocket !== undefined)
        this.#webSocket.close(CLOSE.unavailable, 'the event stream was interrupted');
      else socket.resume().end();
      setTimeout(() => socket.destroy(), CLOSE_MS_MAX).unref();
    }
    done(error);
  }

  #writeHttpHead(status: number, lines: readonly string[]): void {
    const head = [`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`, ...lines, 'Connection: close'];
    this.#socket.write(`${head.join('\r\n')}\r\n\r\n`, 'latin1');
  }

  #upgrade(lines: readonly string[]): void {
    const server = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      maxPayload: INBOUND_BYTES_MAX,
      handleProtocols: () => false,
    });
    server.on('headers', (head) => head.push(...lines));
    server.on('wsClientError', ({ message }) => {
      const { status, body } = refusalResult(badRequest(`invalid WebSocket handshake: ${message}`));
      const own = [
        'Sec-WebSocket-Version: 13',
        'Content-Type: application/json',
        `Content-Length: ${body.length}`,
      ];
      this.#writeHttpHead(status, [...lines, ...own]);
      this.#socket.write(body);
    });
    server.handleUpgrade(this.req, this.#socket, this.#early, (webSocket) => this.#opened(webSocket));
    if (this.#webSocket === undefined) this.destroy();
  }

  #opened(webSocket: WebSocket): void {
    this.#webSocket = webSocket;
    let unanswered = 0;
    const pings = setInterval(() => {
      if (unanswered++ < UNANSWERED_PINGS_MAX) webSocket.ping();
      else this.#close(CLOSE.unavailable, 'the subscriber does not answer pings');
    }, PING_MS).unref();
    this.once('close', () => clearInterval(pings));
    webSocket.on('pong', () => {
      unanswered = 0;
    });
    webSocket.on('message', () => this.#close(CLOSE.denied, 'unexpected data message'));
    // The library has sent the close frame that names the client's mistake.
    webSocket.on('error', () => this.destroy());
  }

  #send(webSocket: WebSocket, chunk: Buffer): void {
    // Batch the events of one tick into one system call.
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork();
      process.nextTick(() => this.#socket.uncork());
    }
    const bytes = this.#partialFrame === undefined ? chunk : Buffer.concat([this.#partialFrame, chunk]);
    this.#partialFrame = readFrames(bytes, (kind, payload) => {
      if (kind === FRAME.close) this.#close(payload.readUInt16BE(), payload.toString('utf8', 2));
      else if (kind === FRAME.text || kind === FRAME.binary)
        webSocket.send(payload, { binary: kind === FRAME.binary });
    });
  }

  #close(code: number, reason: string): void {
    if (this.#webSocket === undefined) return;
    this.#webSocket.close(code, reason);
    this.destroy();
  }
}
