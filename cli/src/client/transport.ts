/**
 * One HTTP exchange over TCP, TLS or a unix socket. Only the retry rules are specific to Vault: if the caller asked for retries,
 * server errors (except 501), 408, 429 and 412 are retried.
 */

import type { Agent, IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { isTransientStatus, jittered } from '@holdfast/api/retry';
import { parseWarnings, WARNINGS_HEADER } from '@holdfast/api/warnings-header';
import { DialError } from '@holdfast/server/outside/dial';
import { parseProxy, proxyFor, type Variables } from '@holdfast/server/outside/proxy';
import { connectionPool, openRequest, openWebSocket } from '@holdfast/server/outside/request';
import type { Trust } from '@holdfast/server/outside/trust';
import type { WebSocket } from 'ws';
import { TransportError, transportCause } from './errors.ts';
import type { TlsFiles } from './tls-files.ts';

/** The most bytes of a response that are read: more than any server sends, and less than would overwhelm the terminal. */
const RESPONSE_BYTES_MAX = 256 * 1024 * 1024;

/** Wait before the nth retry, times n and with jitter. Vault's client waits 1 to 1.5 s, too. */
const RETRY_WAIT_MS = 1_000;

/** TCP probes notice a host that has vanished during a request without a timeout. */
const PROBE_AFTER_MS = 30_000;

export type Exchange = {
  readonly method: string;
  readonly url: string;
  readonly socketPath: string | undefined;
  readonly headers: readonly (readonly [string, string])[];
  readonly body: string | undefined;
};

export type HttpResponse = {
  readonly status: number;
  readonly location: string | undefined;
  readonly retryAfter: string | undefined;
  /** The API address of the node that handled the request, if it reports one. */
  readonly node: string | undefined;
  /** The warnings of a response without a body, from its header. */
  readonly warnings: readonly string[];
  readonly body: string;
};

export type TransportSettings = {
  readonly tls: TlsFiles;
  readonly maxRetries: number;
  /** Timeout for the whole exchange, including retries, in milliseconds. Infinity waits as long as the server is there. */
  readonly timeoutMs: number;
  /** VAULT_PROXY_ADDR, or else HTTP_PROXY, HTTPS_PROXY and NO_PROXY. */
  readonly proxyEnv: Variables | undefined;
  /** Connections stay open for further exchanges with the same settings. */
  readonly keepsAlive?: true;
  /** Waits between two tries. Rejects after `signal`. */
  readonly pause: (milliseconds: number, signal?: AbortSignal) => Promise<void>;
};

/** Sends a request, with retries as the settings allow. Throws TransportError. */
export async function exchange(
  settings: TransportSettings,
  request: Exchange,
  { retries = settings.maxRetries, signal = deadlineOf(settings) } = {},
): Promise<HttpResponse> {
  for (let retry = 0; ; retry += 1) {
    const last = retry >= retries;
    try {
      const answer = await once(settings, request, signal);
      if (last || !retryable(answer.status)) return answer;
    } catch (error) {
      if (last || !(error instanceof TransportError) || !error.retryable) throw error;
    }
    await pauseBeforeRetry(settings, retry);
  }
}

function deadlineOf({ timeoutMs }: TransportSettings): AbortSignal {
  return Number.isFinite(timeoutMs) ? AbortSignal.timeout(timeoutMs) : new AbortController().signal;
}

/** Waits before a retry, longer for each one and with jitter. `retry` counts from 0. */
export function pauseBeforeRetry(settings: TransportSettings, retry: number): Promise<void> {
  return settings.pause(jittered(RETRY_WAIT_MS * (retry + 1), Math.random()));
}

function retryable(status: number): boolean {
  return status === 412 || isTransientStatus(status);
}

async function once(
  settings: TransportSettings,
  request: Exchange,
  signal: AbortSignal,
): Promise<HttpResponse> {
  return send(settings, request, { signal }, collect);
}

/**
 * For files: streams `body` and returns the response as soon as it begins. It runs for as long as there is data to transfer.
 * Throws TransportError.
 */
export function transfer(
  settings: TransportSettings,
  request: Exchange,
  body: Readable | undefined,
): Promise<IncomingMessage> {
  return send(settings, request, { body }, async (response) => response);
}

/** Returns an open WebSocket, paused until its caller listens, or the response that refused the upgrade. Throws TransportError. */
export async function upgrade(
  settings: TransportSettings,
  request: Exchange,
): Promise<WebSocket | HttpResponse> {
  const url = new URL(request.url);
  const proxy = proxyOf(settings, request, url);
  const route = { url, proxy, tls: routeOf(url, proxy, settings).tls, socketPath: request.socketPath };
  // The time limit is that of the handshake alone.
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), settings.timeoutMs);
  try {
    const socket = await openWebSocket(route, { headers: headerObject(request), signal: late.signal });
    return await new Promise((resolve, reject) => {
      socket.on('error', reject).on('open', () => {
        socket.pause();
        resolve(socket);
      });
      socket.on('unexpected-response', (_sent, response) =>
        collect(response)
          .then(resolve, reject)
          .then(() => socket.terminate()),
      );
    });
  } catch (error) {
    throw transportError(request, error);
  } finally {
    clearTimeout(timer);
  }
}

/** Reads a whole response as text. */
export async function readResponse(response: IncomingMessage): Promise<HttpResponse> {
  return collect(response);
}

async function send<T>(
  settings: TransportSettings,
  request: Exchange,
  { signal, body }: { readonly signal?: AbortSignal; readonly body?: Readable | undefined },
  take: (response: IncomingMessage) => Promise<T>,
): Promise<T> {
  const url = new URL(request.url);
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const proxy = proxyOf(settings, request, url);
  const { tls, agent } = routeOf(url, proxy, settings);
  const isLong = body !== undefined || !Number.isFinite(settings.timeoutMs);
  // The server's interim responses keep the connection open at a load balancer.
  const headers = { ...headerObject(request), ...(isLong && { Prefer: 'processing' }) };
  const sent = openRequest(
    { url, tls, proxy, socketPath: request.socketPath },
    { method: request.method, headers, signal, agent },
  );
  if (isLong) sent.setSocketKeepAlive(true, PROBE_AFTER_MS);
  sent.on('response', (response) => take(response).then(resolve, reject)).on('error', reject);
  if (body === undefined) sent.end(request.body);
  else body.on('error', (error) => sent.destroy(error)).pipe(sent);
  return promise.catch((error: unknown) => {
    throw transportError(request, error);
  });
}

function transportError(request: Exchange, error: unknown): TransportError {
  const url = new URL(request.url);
  const host = request.socketPath ?? url.hostname;
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  const [cause, again, tls] = transportCause(error, host, port);
  return new TransportError(request.method, request.url, cause, again, error instanceof DialError, tls);
}

type Route = { readonly tls: Trust | undefined; readonly agent: Agent | undefined };

const cachedRoutes = new WeakMap<TransportSettings, Map<string, Route>>();

function proxyOf({ proxyEnv }: TransportSettings, request: Exchange, url: URL): URL | undefined {
  if (proxyEnv === undefined || request.socketPath !== undefined) return undefined;
  const own = proxyEnv['VAULT_PROXY_ADDR'];
  try {
    return own ? parseProxy(own, 'VAULT_PROXY_ADDR') : proxyFor(url, proxyEnv);
  } catch (error) {
    throw new TransportError(request.method, request.url, error instanceof Error ? error.message : '', false);
  }
}

function routeOf(url: URL, proxy: URL | undefined, settings: TransportSettings): Route {
  const kept = cachedRoutes.get(settings) ?? new Map<string, Route>();
  const name = `${url.protocol} ${proxy}`;
  const cached = kept.get(name) ?? {
    tls: [url.protocol, proxy?.protocol].includes('https:') ? settings.tls.trust() : undefined,
    agent: settings.keepsAlive && connectionPool(),
  };
  if (settings.keepsAlive) cachedRoutes.set(settings, kept.set(name, cached));
  return cached;
}

function headerObject(request: Exchange): Record<string, string | string[]> {
  const headers: Record<string, string[]> = {};
  for (const [name, value] of request.headers) headers[name] = [...(headers[name] ?? []), value];
  const length =
    request.body === undefined ? {} : { 'Content-Length': String(Buffer.byteLength(request.body)) };
  return { ...headers, ...length };
}

async function collect(response: IncomingMessage): Promise<HttpResponse> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response) {
    const bytes = Buffer.from(chunk);
    size += bytes.length;
    if (size > RESPONSE_BYTES_MAX) throw new Error(`response is larger than ${RESPONSE_BYTES_MAX} bytes`);
    chunks.push(bytes);
  }
  return {
    status: response.statusCode ?? 0,
    location: response.headers.location,
    retryAfter: response.headers['retry-after'],
    node: response.headersDistinct['x-holdfast-node']?.[0],
    warnings: headerWarnings(response),
    body: Buffer.concat(chunks).toString('utf8'),
  };
}

export function headerWarnings(response: IncomingMessage): readonly string[] {
  return parseWarnings(response.headersDistinct[WARNINGS_HEADER]?.[0]);
}
