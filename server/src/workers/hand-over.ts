/**
 * The worker's side of a request that runs on the main thread. The worker keeps the connection, and passes bytes in both
 * directions only as fast as they are consumed.
 */
import { STATUS_CODES } from 'node:http';
import { HTTP_HEADERS_MAX } from '@holdfast/core/base/limits';
import type { Ingress } from '../http/forward-protocol.ts';
import type { HttpRequest, HttpResponse } from '../http/messages.ts';
import type { BodyPart, Outbox, RequestMessage, ResponseMessage } from './protocol.ts';

type Exchange = { readonly request: HttpRequest; readonly response: HttpResponse };

export class HandOver {
  readonly #outbox: Pick<Outbox<RequestMessage>, 'add'>;
  readonly #open = new Map<number, Exchange>();
  #lastId = 0;

  constructor(outbox: Pick<Outbox<RequestMessage>, 'add'>) {
    this.#outbox = outbox;
  }

  /** Hands a request to the main thread. `body` is undefined if it has not been read yet. */
  begin(listener: number, exchange: Exchange, ingress: Ingress, body: Uint8Array | undefined): void {
    if (body !== undefined) {
      this.#send(listener, exchange, ingress, { latin1: latin1Of(body), isLast: exchange.request.complete });
      return;
    }
    // Wait one turn of the event loop. The parser has then read the body bytes that arrived with the headers, and one message
    // carries both.
    setImmediate(() => {
      if (!exchange.request.destroyed) this.#send(listener, exchange, ingress, buffered(exchange.request));
    });
  }

  /**
   * Applies a message from the main thread to the client's connection: sends more of the request body, or writes, ends or aborts
   * the response.
   */
  receive(message: ResponseMessage): void {
    const { id } = message;
    const exchange = this.#open.get(id);
    if (exchange === undefined) return;
    const { request, response } = exchange;
    switch (message.kind) {
      case 'read-body':
        this.#sendBody(id, request);
        break;
      case 'head':
        response.writeHead(message.status, STATUS_CODES[message.status], message.headers);
        break;
      case 'flush':
        response.flushHeaders();
        break;
      case 'write':
        response.write(
          message.bytes,
          message.wantsDrained ? () => this.#outbox.add({ kind: 'drained', id }) : undefined,
        );
        break;
      case 'timeout':
        response.setTimeout(message.ms);
        break;
      case 'end':
        this.#open.delete(id);
        response.end();
        // What is left of the body would keep the next request of the connection from being read.
        request.resume();
        break;
      case 'cut':
        this.#open.delete(id);
        response.destroy();
    }
  }

  #send(listener: number, exchange: Exchange, ingress: Ingress, part: BodyPart): void {
    const { request, response } = exchange;
    const id = ++this.#lastId;
    this.#open.set(id, exchange);
    const { method = '', url = '/', httpVersion, headers } = request;
    const rawHeaders = request.rawHeaders.slice(0, 2 * HTTP_HEADERS_MAX);
    this.#outbox.add({
      kind: 'request',
      id,
      listener,
      ingress,
      method,
      url,
      httpVersion,
      headers,
      rawHeaders,
      ...part,
    });
    const gone = (): void => {
      if (this.#open.delete(id)) this.#outbox.add({ kind: 'client-gone', id });
    };
    // The request still runs if its client has disconnected, as it would on a single thread.
    if (response.destroyed) gone();
    else response.once('close', gone);
  }

  #sendBody(id: number, request: HttpRequest): void {
    if (request.destroyed) return;
    if (!this.#open.has(id)) {
      request.resume();
      return;
    }
    const part = buffered(request);
    if (part.latin1 !== '' || part.isLast) this.#outbox.add({ kind: 'body', id, ...part });
    else request.once('readable', () => this.#sendBody(id, request));
  }
}

/** Takes what has arrived of the body. */
function buffered(request: HttpRequest): BodyPart {
  const chunk: Uint8Array | null = request.read();
  return {
    latin1: chunk === null ? '' : latin1Of(chunk),
    isLast: request.complete && request.readableLength === 0,
  };
}

function latin1Of({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('latin1');
}
