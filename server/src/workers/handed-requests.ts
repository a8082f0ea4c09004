/**
 * The main thread's side of the requests that a request worker cannot execute itself and hands over. The worker keeps the
 * client's connection. This file rebuilds request and response streams from the worker's messages, so that the HTTP front end
 * serves them like any other request.
 */
import { validateHeaderName, validateHeaderValue } from 'node:http';
import { Readable, Writable } from 'node:stream';
import { EMPTY } from '@holdfast/core/base/bytes';
import { FREE_BYTES } from '@holdfast/core/base/charge';
import type { HttpRequest, HttpResponse } from '../http/messages.ts';
import type { BodyPart, HandedHead, Outbox, RequestMessage, ResponseMessage } from './protocol.ts';

type Sender = Pick<Outbox<ResponseMessage>, 'add'>;

export type ServeHanded = (request: HttpRequest, response: HttpResponse, head: HandedHead) => void;

/** The most bytes of one response that may be in flight to a client that does not read. */
const UNDRAINED_BYTES_MAX: number = 256 * 1024;

export class HandedRequests {
  readonly #outbox: Sender;
  readonly #serve: ServeHanded;
  readonly #open = new Map<number, HandedResponse>();

  constructor(outbox: Sender, serve: ServeHanded) {
    this.#outbox = outbox;
    this.#serve = serve;
  }

  receive(message: RequestMessage): void {
    const { id } = message;
    if (message.kind === 'request') {
      const response = new HandedResponse(id, message, this.#outbox);
      this.#open.set(id, response);
      response.once('close', () => this.#open.delete(id));
      this.#serve(response.req, response, message);
      return;
    }
    const response = this.#open.get(id);
    if (message.kind === 'body') response?.req.add(message);
    else if (message.kind === 'drained') response?.drained();
    else response?.destroy();
  }

  /** Aborts all open responses. Call it when the worker has exited, which closed its connections. */
  close(): void {
    for (const response of this.#open.values()) response.destroy();
  }
}

class HandedRequest extends Readable implements HttpRequest {
  readonly method: string;
  url: string;
  readonly httpVersion: string;
  readonly headers: HttpRequest['headers'];
  readonly headersDistinct: Record<string, string[]> = Object.create(null);
  readonly rawHeaders: string[];
  readonly socket: HandedResponse;
  complete = false;

  constructor(head: HandedHead, response: HandedResponse) {
    super();
    this.method = head.method;
    this.url = head.url;
    this.httpVersion = head.httpVersion;
    this.headers = head.headers;
    this.rawHeaders = head.rawHeaders;
    this.socket = response;
    for (let at = 0; at < head.rawHeaders.length; at += 2) {
      const name = head.rawHeaders[at]?.toLowerCase() ?? '';
      this.headersDistinct[name] ??= [];
      this.headersDistinct[name].push(head.rawHeaders[at + 1] ?? '');
    }
    if (head.latin1 !== '' || head.isLast) this.add(head);
  }

  add({ latin1, isLast }: BodyPart): void {
    this.complete = isLast;
    if (latin1 !== '') this.push(latin1, 'latin1');
    if (isLast) this.push(null);
  }

  override _read(): void {
    if (!this.complete) this.socket.readBody();
  }
}

class HandedResponse extends Writable implements HttpResponse {
  readonly req: HandedRequest;
  headersSent = false;
  readonly #id: number;
  readonly #outbox: Sender;
  #undrainedBytes = 0;
  #onDrained: (() => void) | undefined;

  constructor(id: number, head: HandedHead, outbox: Sender) {
    super();
    this.#id = id;
    this.#outbox = outbox;
    this.req = new HandedRequest(head, this);
    // As on Node's own response, a write to a client that has gone is no error of the process.
    this.on('error', () => undefined);
  }

  /** Validates the headers and throws as Node does, so that the HTTP layer can still send an error response. */
  writeHead(status: number, _reason: string | undefined, headers: string[]): void {
    for (let at = 0; at < headers.length; at += 2) {
      const name = headers[at] ?? '';
      validateHeaderName(name);
      validateHeaderValue(name, headers[at + 1] ?? '');
    }
    this.headersSent = true;
    this.#outbox.add({ kind: 'head', id: this.#id, status, headers });
  }

  flushHeaders(): void {
    this.#outbox.add({ kind: 'flush', id: this.#id });
  }

  setTimeout(ms: number): void {
    this.#outbox.add({ kind: 'timeout', id: this.#id, ms });
  }

  readBody(): void {
    this.#outbox.add({ kind: 'read-body', id: this.#id });
  }

  /** Resumes writing, after the worker has reported that the client read everything sent so far. */
  drained(): void {
    const done = this.#onDrained;
    this.#onDrained = undefined;
    this.#undrainedBytes = 0;
    done?.();
  }

  override _write(chunk: Uint8Array, _encoding: string, done: () => void): void {
    this.#undrainedBytes += chunk.length;
    const wantsDrained = this.#undrainedBytes >= UNDRAINED_BYTES_MAX;
    this.#outbox.add({ kind: 'write', id: this.#id, bytes: new Uint8Array(chunk), wantsDrained });
    if (wantsDrained) this.#onDrained = done;
    else done();
  }

  /** The worker holds what it has not sent yet, so a large response stays open, and charged, until it is drained. */
  override _final(done: () => void): void {
    const end = (): void => {
      this.#outbox.add({ kind: 'end', id: this.#id });
      done();
    };
    if (this.#undrainedBytes > FREE_BYTES) {
      this.#onDrained = end;
      this.#outbox.add({ kind: 'write', id: this.#id, bytes: EMPTY, wantsDrained: true });
    } else end();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (!this.writableFinished) this.#outbox.add({ kind: 'cut', id: this.#id });
    // A request that has arrived whole still runs, as on a connection of this thread.
    if (!this.req.complete) this.req.destroy();
    done(error);
  }
}
