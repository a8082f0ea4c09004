/** A loopback listener in front of a recording handler, and a client that writes raw bytes. */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { connect as connectTls, type SecureContextOptions } from 'node:tls';
import { utf8 } from '@holdfast/core/base/bytes';
import { Charges } from '@holdfast/core/base/charge';
import { HTTP_REQUESTS_IN_FLIGHT_MAX, REQUEST_MEMORY_BYTES_MAX } from '@holdfast/core/base/limits';
import { paceOf } from '@holdfast/core/base/pace';
import type { Request } from '@holdfast/core/model/logical/request';
import type { CorsRules, HttpResult, RequestHandler } from '@holdfast/core/requests/kernel/answer';
import type { ListenerConfig } from '../../config/listener-stanza.ts';
import { parseConfig } from '../../config/load.ts';
import { type SystemEnv, systemEnv } from '../../testing/system-env.ts';
import { Budget, sharedBudget } from '../budget.ts';
import { ConnectionPool } from '../connection-pool.ts';
import { createFront, type Front, type FrontDeps } from '../front.ts';
import { type Listener, openListener } from '../listener.ts';

export type Edge = AsyncDisposable & {
  readonly listener: Listener;
  readonly front: Front;
  readonly handler: RequestHandler;
  readonly port: number;
  /** Requests that reached the handler. */
  readonly requests: Request[];
  readonly env: SystemEnv;
};

export type EdgeOptions = {
  /** Settings of the listener besides its address. */
  readonly settings?: Readonly<Record<string, unknown>>;
  readonly handle?: (request: Request) => Promise<HttpResult>;
  readonly cors?: CorsRules;
  /** For a node of a multi-node cluster. */
  readonly node?: Pick<RequestHandler, 'elsewhere' | 'forwardedBy' | 'nodeMaterial'>;
  readonly front?: Partial<FrontDeps>;
  readonly connectionsMax?: number;
  readonly handshakeMsMax?: number;
};

/** The listener that `settings` describe, on a port that the system chooses. */
export function listenerConfig(settings: Readonly<Record<string, unknown>>): ListenerConfig {
  const tls = 'tls_cert_file' in settings ? {} : { tls_disable: true };
  return parsedListener({ tcp: { address: '127.0.0.1:0', ...tls, ...settings } });
}

/** The handler's default response. */
export const OK: HttpResult = { status: 200, headers: {}, body: utf8('{"ok":true}\n') };

export async function openEdge(options: EdgeOptions = {}): Promise<Edge> {
  const env = systemEnv();
  const requests: Request[] = [];
  const { cors } = options;
  const handler: RequestHandler = {
    async handle(request) {
      requests.push(request);
      return (await options.handle?.(request)) ?? OK;
    },
    ...(cors !== undefined && { cors: () => cors }),
    ...options.node,
  };
  const front = createFront({
    entropy: env.entropy,
    log: env.log,
    metrics: env.metrics,
    pace: () => paceOf(env),
    handler: () => handler,
    started: Promise.resolve(),
    ui: undefined,
    nodeHeaders: () => ({}),
    requestMsMax: 60_000,
    requestsInFlight: new Budget(sharedBudget(HTTP_REQUESTS_IN_FLIGHT_MAX)),
    charges: new Charges(env.clock, REQUEST_MEMORY_BYTES_MAX),
    subscribersMax: 1000,
    ...options.front,
  });
  const listener = await openListener(listenerConfig(options.settings ?? {}), {
    front,
    log: env.log,
    clock: env.clock,
    pool: new ConnectionPool(options.connectionsMax ?? 1000, env.log, env.clock),
    ...(options.handshakeMsMax !== undefined && { handshakeMsMax: options.handshakeMsMax }),
  });
  return {
    listener,
    front,
    handler,
    port: Number(listener.address.split(':').at(-1)),
    requests,
    env,
    [Symbol.asyncDispose]: () => listener.close(0),
  };
}

/** Opens a listener on the unix socket of `settings`, for the front of `edge`. */
export function openUnixListener(
  { front, env }: Edge,
  settings: Readonly<Record<string, unknown>>,
): Promise<Listener> {
  const { log, clock } = env;
  return openListener(parsedListener({ unix: settings }), {
    front,
    log,
    clock,
    pool: new ConnectionPool(10, log, clock),
  });
}

function parsedListener(listener: object): ListenerConfig {
  const text = JSON.stringify({ storage: { inmem: {} }, listener });
  return parseConfig([{ file: 'test.json', text }], {}).listeners[0] ?? assert.fail('no listener');
}

export type RawAnswer = {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
};

/** A connection that sends bytes as they are. */
export class RawClient implements Disposable {
  readonly socket: Socket;
  #received = '';
  #wake: (() => void) | undefined;
  #closed = false;

  constructor(port: number, tls?: Pick<SecureContextOptions, 'ca' | 'cert' | 'key'>) {
    this.socket =
      tls === undefined
        ? connect(port, '127.0.0.1')
        : connectTls({ port, host: '127.0.0.1', servername: 'localhost', ...tls });
    this.socket.setEncoding('latin1');
    this.socket.on('data', (chunk: string) => {
      this.#received += chunk;
      this.#wake?.();
    });
    this.socket.on('error', () => undefined);
    this.socket.on('close', () => {
      this.#closed = true;
      this.#wake?.();
    });
  }

  /** Sends header lines, each followed by CRLF, then `rest`. */
  send(lines: readonly string[], rest = ''): void {
    this.socket.write(Buffer.from(`${lines.join('\r\n')}\r\n${rest}`, 'latin1'));
  }

  /** Sends a request without a body, and returns its response. */
  ask(method = 'GET', path = '/v1/a'): Promise<RawAnswer | undefined> {
    this.send([`${method} ${path} HTTP/1.1`, 'Host: localhost', '']);
    return this.answer();
  }

  write(bytes: string): void {
    this.socket.write(Buffer.from(bytes, 'latin1'));
  }

  /** Returns the next complete response, or undefined if the connection ends first. */
  async answer(): Promise<RawAnswer | undefined> {
    for (;;) {
      const parsed = parseAnswer(this.#received);
      if (parsed !== undefined) {
        this.#received = this.#received.slice(parsed.length);
        return parsed.answer;
      }
      if (this.#closed) return undefined;
      await this.#more();
    }
  }

  /** Waits for the end of the connection. */
  async ended(): Promise<void> {
    while (!this.#closed) await this.#more();
  }

  #more(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }
}

function parseAnswer(text: string): { answer: RawAnswer; length: number } | undefined {
  const headEnd = text.indexOf('\r\n\r\n');
  if (headEnd < 0) return undefined;
  const [statusLine = '', ...lines] = text.slice(0, headEnd).split('\r\n');
  const headers: Record<string, string> = {};
  for (const line of lines) {
    const colon = line.indexOf(':');
    headers[line.slice(0, colon).toLowerCase()] = line.slice(colon + 1).trim();
  }
  const status = Number(statusLine.split(' ')[1]);
  const bodyLength =
    status === 204 || status === 304 || status === 100 ? 0 : Number(headers['content-length'] ?? 0);
  const length = headEnd + 4 + bodyLength;
  if (text.length < length) return undefined;
  return { answer: { status, headers, body: text.slice(headEnd + 4, length) }, length };
}

/** One request on a connection of its own. */
export async function exchange(
  port: number,
  method: string,
  path: string,
  options: { readonly headers?: readonly string[]; readonly body?: string | undefined } = {},
): Promise<RawAnswer | undefined> {
  using client = new RawClient(port);
  const { headers = [], body } = options;
  const length = body === undefined ? [] : [`Content-Length: ${Buffer.byteLength(body, 'latin1')}`];
  client.send([`${method} ${path} HTTP/1.1`, 'Host: localhost', ...headers, ...length, ''], body ?? '');
  return await client.answer();
}
