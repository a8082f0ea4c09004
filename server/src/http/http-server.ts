/**
 * Serves TLS and HTTP, with their limits, over connections that a listener has accepted. Each thread has one such server for each
 * listener.
 */
import {
  _connectionListener as attachParser,
  createServer as createHttp,
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http';
import { createServer as createHttps, Server as HttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { anonymous, Charge, type Charges } from '@holdfast/core/base/charge';
import type { Clock, Log, Metrics } from '@holdfast/core/base/env';
import { FairQueue } from '@holdfast/core/base/fair-queue';
import { HTTP_HEAD_BYTES_MAX, HTTP_HEADERS_MAX } from '@holdfast/core/base/limits';
import { Refusal } from '@holdfast/core/base/refusal';
import type { ListenerConfig } from '../config/listener-stanza.ts';
import { hasSnapshotBody } from '../snapshot/upload.ts';
import { bodyTooLarge } from './body.ts';
import { type ChainCache, clientCertificates, RecentChains } from './client-certificates.ts';
import type { ConnectionPool } from './connection-pool.ts';
import { trackConnections } from './connections.ts';
import { isHandshake, mergeRepeatedHeaders } from './events/handshake.ts';
import type { Ingress } from './forward-protocol.ts';
import type { Front } from './front.ts';
import { destroyAfter, LINGER_SILENCE_MS_MAX, lingerAfterEarlyResponse } from './linger.ts';
import {
  afterResponse,
  continueWithList,
  type HttpSocket,
  releaseParser,
  restoreMethod,
  socketOf,
} from './list-method.ts';
import { headBytes } from './messages.ts';
import { unwrapProxied } from './proxied-connections.ts';
import type { LoadedTls } from './tls.ts';
import { refusalResult } from './write-response.ts';

/** The settings of an HTTP server. Only the main thread reads files, so all threads serve the same certificate. */
export type HttpSettings = {
  /** When the certificate expires, ms since 1970. */
  readonly certificateEnd?: number | undefined;

  readonly config: ListenerConfig;
  readonly tls: LoadedTls['options'] | undefined;
};

export type HttpServerDeps = {
  readonly front: Pick<Front, 'serve' | 'charges'>;
  readonly log: Log;
  readonly clock: Clock;
  readonly metrics?: Pick<Metrics, 'gauge'>;
  readonly pool: ConnectionPool;
  /**
   * A cache of client certificate chains that all threads share, for resumed TLS sessions. Absent where no other thread serves
   * the listener.
   */
  readonly chains?: ChainCache;
  readonly handshakeMsMax?: number;
};

export type HttpServer = {
  accept(socket: Socket): void;
  /** Applies new settings. Throws Error and changes nothing if TLS rejects them. */
  reload(settings: HttpSettings): void;
  /** Waits up to `graceMs` for requests in flight, then destroys the remaining connections. */
  close(graceMs: number): Promise<void>;
};

/** How often Node checks for connections that are too slow, ms. */
const SLOW_CHECK_MS = 1000;
const HANDSHAKE_MS_MAX = 10_000;
const SIGN_OF_LIFE_MS = 5000;
/** The response to plain HTTP on a TLS port. It has Go's message, which operators search for. */
const PLAIN_TO_TLS = [
  'HTTP/1.0 400 Bad Request',
  'Content-Type: text/plain; charset=utf-8',
  'Content-Length: 48',
  'Connection: close',
  '',
  'Client sent an HTTP request to an HTTPS server.\n',
].join('\r\n');

export function createHttpServer(settings: HttpSettings, deps: HttpServerDeps): HttpServer {
  const { config } = settings;
  const { front, log } = deps;
  let current = config;
  const secure = config.tls !== undefined;
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    // Ignore a request that follows a refused body on a closing connection: the client would never learn its result.
    if (request.socket.writableEnded) return;
    restoreMethod(request);
    if (lastOfParser.has(request)) response.shouldKeepAlive = false;
    connections.busy(request.socket, response);
    inTurn(request, response);
  };
  const inTurn = takeTurns(front.charges, (request, response) => {
    if (request.socket.writableEnded) return;
    // With `Expect: 100-continue`, the client need not send a body that would be refused.
    if (expecting.delete(request) && !declaresTooMuch(request, current)) response.writeContinue();
    lingerAfterEarlyResponse(request, response);
    limitBody(request, response, current.readTimeoutMs, () => {
      const error = Object.assign(new Error('the request body was sent too slowly'), {
        code: 'ERR_HTTP_REQUEST_TIMEOUT',
      });
      handleClientError(error, request.socket);
    });
    if (request.headers['prefer'] === 'processing') sendSignsOfLife(request, response);
    front.serve(request, response, current, ingressOf(request));
  });
  const expecting = new WeakSet<IncomingMessage>();
  const onHandshake = async (request: IncomingMessage, early: Buffer): Promise<void> => {
    const { SocketResponse } = await import('./events/socket-response.ts');
    if (request.socket.destroyed) return;
    const response = new SocketResponse(request, early);
    for (const socket of new Set([request.socket, socketOf(request)]))
      connections.upgraded(socket, () => response.shutDown());
    mergeRepeatedHeaders(request);
    front.serve(request, response, current, { ...ingressOf(request), webSocket: true });
  };
  const isVerified = config.tls?.clientCaFile !== undefined;
  const ingressOf = (request: IncomingMessage): Ingress => ({
    secure,
    client: proxied.client(request.socket),
    connectedMs: ageOf(socketOf(request)),
    certificates: certificates.presentedBy(socketOf(request)),
    // The handshake has refused every certificate that the listener's CA did not sign.
    certificateSerial: isVerified ? certificates.serialOf(socketOf(request)) : undefined,
  });
  const firstRequests = new WeakMap<Socket, number>();
  const ageOf = (socket: Socket): number => {
    const now = deps.clock.monotonic();
    const first = firstRequests.get(socket);
    if (first === undefined) firstRequests.set(socket, now);
    return now - (first ?? now);
  };
  const certificates = clientCertificates(deps.chains ?? new RecentChains());
  /**
   * Requests with an `Upgrade` header that are served as ordinary requests. Node's parser cannot read further requests after one,
   * so the response closes the connection.
   */
  const lastOfParser = new WeakSet<IncomingMessage>();
  const server = createServer(settings, deps, onRequest, (request): boolean => {
    const detachesParser =
      !connections.owesResponse(request.socket) && (isHandshake(request) || canParseAgain(request));
    if (!detachesParser) lastOfParser.add(request);
    return detachesParser;
  });
  // Before `unwrapProxied`, which delays this listener together with the one that attaches the parser.
  server.on(secure ? 'secureConnection' : 'connection', stopAtUpgrade);
  const proxied = unwrapProxied(server, () => current.proxyProtocol, deps);
  const connections = trackConnections(server, secure, deps.pool);
  server.maxHeadersCount = HTTP_HEADERS_MAX;
  server.timeout = config.writeTimeoutMs;
  server.on('checkContinue', (request: IncomingMessage, response: ServerResponse) => {
    expecting.add(request);
    onRequest(request, response);
  });
  server.on('upgrade', (request: IncomingMessage, socket: Socket, early: Buffer) => {
    if (!isHandshake(request)) return parseWithoutUpgrade(server, request, early);
    // Node has removed its own error listener.
    socket.on('error', () => socket.destroy());
    onHandshake(request, early).catch((error: unknown) => {
      log.write('error', 'could not handle a request', { error: String(error) });
      socket.destroy();
    });
  });
  server.on('clientError', (error: ClientError, socket: Socket) => {
    if (!continueWithList(server, error, socket)) handleClientError(error, socket);
  });
  server.on('tlsClientError', (error: Error & { code?: string }, socket: Socket) => {
    log.write('debug', 'TLS handshake failed', { client: socket.remoteAddress ?? '', error: error.message });
    const plain = error.code === 'ERR_SSL_HTTP_REQUEST' ? connections.beforeHandshake(socket) : undefined;
    // Without session keys nothing can be sent over TLS: a response would wait for them forever, and hold the connection.
    if (plain === undefined) socket.destroy();
    else plain.end(PLAIN_TO_TLS, () => plain.destroy());
  });
  // Node starts to check for slow connections at this event.
  server.emit('listening');
  return {
    accept(socket) {
      connections.accepted(socket);
      server.emit('connection', socket);
    },
    reload(next) {
      if (server instanceof HttpsServer && next.tls !== undefined) server.setSecureContext(next.tls);
      current = next.config;
    },
    async close(graceMs) {
      const cut = setTimeout(() => connections.destroyAll(), graceMs);
      server.close();
      await connections.end();
      clearTimeout(cut);
    },
  };
}

/** The socket options that Node's own HTTP and HTTPS servers use. */
export function socketOptions({ tls }: ListenerConfig): { readonly allowHalfOpen: boolean } {
  return { allowHalfOpen: tls === undefined };
}

function createServer(
  { config, tls }: HttpSettings,
  deps: HttpServerDeps,
  onRequest: (request: IncomingMessage, response: ServerResponse) => void,
  shouldUpgradeCallback: (request: IncomingMessage) => boolean,
): Server | HttpsServer {
  const options: ServerOptions = {
    maxHeaderSize: HTTP_HEAD_BYTES_MAX,
    headersTimeout: config.headerTimeoutMs,
    // Node's timeout allows no exceptions, so `limitBody` enforces it instead.
    requestTimeout: 0,
    keepAliveTimeout: config.idleTimeoutMs,
    connectionsCheckingInterval: SLOW_CHECK_MS,
    insecureHTTPParser: false,
    // Node's own response has no body. The front end refuses with one that clients can show.
    requireHostHeader: false,
    shouldUpgradeCallback,
  };
  if (tls === undefined) return createHttp(options, onRequest);
  const handshakeTimeout = deps.handshakeMsMax ?? HANDSHAKE_MS_MAX;
  return createHttps({ ...options, ...tls, handshakeTimeout }, onRequest);
}

/** Ends a request whose body does not arrive in time. A snapshot upload is exempt, because its duration grows with its size. */
function limitBody(
  request: IncomingMessage,
  response: ServerResponse,
  msMax: number,
  late: () => void,
): void {
  const { 'content-length': length, 'transfer-encoding': coding } = request.headers;
  if (msMax === 0 || (length === undefined && coding === undefined) || hasSnapshotBody(request)) return;
  const timer = setTimeout(() => {
    if (!request.complete && !response.headersSent) late();
  }, msMax).unref();
  response.on('close', () => clearTimeout(timer));
}

/**
 * Sends 102 during a long request, so that a TCP load balancer does not close its connection as idle. The client must ask for it,
 * because some take an interim response for the final one. So do some HTTP proxies, which therefore get none.
 */
function sendSignsOfLife(request: IncomingMessage, response: ServerResponse): void {
  if (request.httpVersion !== '1.1' || 'x-forwarded-for' in request.headers) return;
  const send = () => request.complete && !response.headersSent && response.writeProcessing();
  const timer = setInterval(send, SIGN_OF_LIFE_MS).unref();
  response.on('close', () => clearInterval(timer));
}

function declaresTooMuch(request: IncomingMessage, config: ListenerConfig): boolean {
  if (hasSnapshotBody(request)) return false;
  const declared = Number(request.headers['content-length'] ?? '0');
  return config.requestBytesMax > 0 && declared > config.requestBytesMax;
}

type ClientError = Error & { readonly code?: string; readonly rawPacket?: Buffer };

/** Responds to the errors that Node detects itself: malformed or oversized headers, and headers or bodies that arrive too slowly. */
function handleClientError(error: ClientError, socket: HttpSocket): void {
  // Send no error while a response is in progress, because it would become part of that response's body.
  const isResponding = socket._httpMessage?.headersSent && !socket._httpMessage.writableEnded;
  if (error.code === 'ECONNRESET' || !socket.writable || isResponding) {
    socket.destroy();
    return;
  }
  const refusal = isUnknownMethod(error)
    ? new Refusal(405, [])
    : error.code === 'HPE_HEADER_OVERFLOW'
      ? new Refusal(431, 'request header fields too large')
      : error.code === 'ERR_HTTP_REQUEST_TIMEOUT'
        ? new Refusal(408, 'request came too slowly')
        : error.code === 'HPE_CHUNK_EXTENSIONS_OVERFLOW'
          ? bodyTooLarge()
          : new Refusal(400, malformation(error));
  const { body } = refusalResult(refusal);
  const head = [
    `HTTP/1.1 ${refusal.status} ${REASON[refusal.status] ?? 'Bad Request'}`,
    'Content-Type: application/json',
    'Cache-Control: no-store',
    `Content-Length: ${body.length}`,
    'Connection: close',
  ];
  const answer = Buffer.concat([Buffer.from(`${head.join('\r\n')}\r\n\r\n`), body]);
  if (refusal.status !== 408) {
    socket.end(answer);
    // A request with a malformed body ends only with its connection, and the client may keep that open.
    destroyAfter(socket, LINGER_SILENCE_MS_MAX);
    return;
  }
  // This parser has not failed. It would accept the rest of the request, and the server would execute what it has refused.
  socket.write(answer);
  socket.destroy();
}

/**
 * Describes a malformed request. A lenient parser would allow request smuggling, so a folded header is refused (RFC 9112, 5.2),
 * and the message names its usual cause.
 */
function malformation({ rawPacket }: ClientError): string {
  return rawPacket?.includes('-----BEGIN CERTIFICATE-----\n\t')
    ? 'malformed HTTP request: a certificate is folded over several header lines; in nginx, use $ssl_client_escaped_cert'
    : 'malformed HTTP request';
}

/** A well-formed request line with a method that no parser knows, such as `get` or `BREW`. */
function isUnknownMethod({ code, rawPacket }: ClientError): boolean {
  return (
    code === 'HPE_INVALID_METHOD' &&
    /^[A-Za-z-]+ \/\S* HTTP\/1\.[01]\r?\n/.test(rawPacket?.toString('latin1') ?? '')
  );
}

const REASON: Readonly<Record<number, string>> = {
  400: 'Bad Request',
  405: 'Method Not Allowed',
  408: 'Request Timeout',
  413: 'Payload Too Large',
  431: 'Request Header Fields Too Large',
};

/** Node stops reading a connection whose waiting responses have more bytes than its buffer. This reports such bytes. */
type Waiting = ServerResponse & { _onPendingData?(bytes: number): void };

/**
 * Requests that a client sends before it has the response to an earlier one (RFC 9112, 9.3.2). Node would start them all at once,
 * and keep their responses. Here they run one after the other, as in Go, and the connection is not read while they wait. Returns
 * the function that calls `serve` once all earlier responses of the request's connection are sent.
 *
 * A request with very many headers or a very long URL waits too, for an iteration of the event loop of its own. Each takes
 * milliseconds to parse, and a thousand in one iteration would delay the other clients beyond the timeout of their handshake.
 */
function takeTurns(
  charges: Charges,
  serve: (request: IncomingMessage, response: ServerResponse) => void,
): (request: IncomingMessage, response: Waiting) => void {
  const ofConnection = new WeakMap<Socket, Charge>();
  const largeHeads = new FairQueue(1);
  const open = (socket: Socket): Charge => {
    const address = socket.remoteAddress ?? '';
    const charge = new Charge(charges, address);
    charge.hold();
    charge.identify(anonymous('pipelined', address));
    socket.once('close', () => charge.release());
    return charge;
  };
  return (request, response) => {
    const isLarge =
      request.rawHeaders.length > 2 * USUAL_HEADERS_MAX || (request.url ?? '').length > USUAL_URL_MAX;
    if (response.socket !== null && !isLarge) return serve(request, response);
    const { socket } = request;
    // Node parses all that one read has brought, which can be thousands of requests.
    const charge = ofConnection.getOrInsertComputed(socket, open);
    const bodyBytes = isLarge ? READ_BYTES : Number(request.headers['content-length'] ?? 0);
    const bytes = headBytes(request) + Math.min(bodyBytes, READ_BYTES);
    try {
      charge.add(bytes);
    } catch {
      socket.destroy();
      return;
    }
    response._onPendingData?.(socket.writableHighWaterMark + 1);
    const start = () => {
      charge.add(-bytes);
      response._onPendingData?.(-socket.writableHighWaterMark - 1);
      serve(request, response);
    };
    const startAlone = () =>
      void largeHeads.run(charge.owner, async () => {
        await yieldToEventLoop();
        if (!socket.destroyed) start();
      });
    if (response.socket === null) response.once('socket', isLarge ? startAlone : start);
    else startAlone();
  };
}

const USUAL_HEADERS_MAX = 100;
const USUAL_URL_MAX = 8192;

/** The most that Node reads at once, and so buffers of a waiting body. */
const READ_BYTES = 64 * 1024;

// Handles requests whose `Upgrade` header is ignored, such as the h2c that Java's client offers with each. Node would serve them,
// but its parser then drops pipelined bytes and reports no error in the next request, not even for LIST. So a new parser reads them
// without the header.

declare module 'node:http' {
  /** Gives a socket its parser. A `connection` event would also count it as new. Node exports this without a type. */
  export function _connectionListener(this: Server, socket: Socket): void;
}

/** Node's parser calls `onIncoming` after the headers of each request, and the result tells it how to go on. */
type Parser = { onIncoming(request: { readonly upgrade: boolean }, keepAlive: boolean): number };

/** The result with which llhttp reads no body, and leaves the remaining bytes to the `upgrade` event. */
const STOP_AFTER_HEADERS = 2;

/**
 * Makes the socket's new parser stop after the headers of an upgrade. It would otherwise consume the body, which
 * `parseWithoutUpgrade` must put back as it was sent.
 */
function stopAtUpgrade(socket: Socket): void {
  const { parser } = socket as Socket & { readonly parser: Parser };
  const { onIncoming } = parser;
  parser.onIncoming = (request, keepAlive) => {
    const result = onIncoming(request, keepAlive);
    return request.upgrade ? STOP_AFTER_HEADERS : result;
  };
}

/** Whether the request can be rebuilt. Node drops the headers beyond its limit, and one of them may give the length of the body. */
function canParseAgain({ rawHeaders }: IncomingMessage): boolean {
  return rawHeaders.length < 2 * HTTP_HEADERS_MAX;
}

/**
 * Puts the request back on its socket without the `Upgrade` header, and attaches a new parser. To be called from the server's
 * `upgrade` event. `early` is what the client has sent after the request headers.
 */
function parseWithoutUpgrade(server: Server, request: IncomingMessage, early: Buffer): void {
  const { method, url, httpVersion, rawHeaders, socket } = request;
  let head = `${method} ${url} HTTP/${httpVersion}\r\n`;
  for (let at = 0; at < rawHeaders.length; at += 2)
    if (rawHeaders[at]?.toLowerCase() !== 'upgrade') head += `${rawHeaders[at]}:${rawHeaders[at + 1]}\r\n`;
  socket.unshift(Buffer.concat([Buffer.from(`${head}\r\n`, 'latin1'), early]));
  const cut = (): void => void socket.destroy();
  socket.on('error', cut).on('timeout', cut);
  afterResponse(socket, () => {
    if (socket.destroyed) return;
    releaseParser(socket.off('error', cut).off('timeout', cut));
    attachParser.call(server, socket);
    stopAtUpgrade(socket);
    socket.resume();
  });
}
