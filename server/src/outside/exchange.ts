/** One outgoing HTTP request and its response. All calls to external services share these proxy rules, CAs and address checks. */

import type { Agent, IncomingMessage } from 'node:http';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { ConnectionOwner } from '@holdfast/core/base/connection-owner';
import type { Signal } from '@holdfast/core/base/env';
import type { HttpReply, StreamReply, StreamRequest } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { release } from '../release.ts';
import { checkedAddresses, hostOf } from './addresses.ts';
import type { Resolve } from './dial.ts';
import { agentUntil, cachedTlsOptions, overKeptConnection } from './keep-alive.ts';
import { proxyFor } from './proxy.ts';
import { openRequest } from './request.ts';
import type { Trust } from './trust.ts';

export type Exchange = {
  readonly method: string;
  readonly url: URL;
  /** HTTP headers, with lowercase names. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Bytes | undefined;
  /** Without it, the CAs of this machine are trusted. */
  readonly tls?: Trust | undefined;
  readonly replyBytesMax: number;
  /** Uses no proxy: the clusters of a replication set reach each other directly. */
  readonly isDirect?: boolean;
  /** The address is from the server's own configuration, not from a client, so it may be link-local. */
  readonly isConfigured?: boolean;
  /** For a configured address, in place of the usual resolver. */
  readonly resolve?: Resolve;
  /** The deadline of this attempt, beside the caller's signal. */
  readonly msMax?: number;
  /** Is called whenever a part of the response arrives. With it, `msMax` limits only the pauses. */
  readonly received?: ((status: number) => void) | undefined;
  /** A unix socket to dial in place of the URL's host. */
  readonly socketPath?: string | undefined;
  /**
   * The owner for which the TLS context is cached. If the request is repeatable and its address is checked, the connection is
   * kept for it too.
   */
  readonly keeper?: ConnectionOwner | undefined;
  /** Whether the request is idempotent. */
  readonly isRepeatable?: boolean | undefined;
  readonly connection?: StreamRequest['connection'];
};

const CONNECTION_HEADERS = /^(?:connection|expect|transfer-encoding|upgrade)$/i;

let product: string | undefined;

/** The User-Agent header. Some web application firewalls refuse a request without one. */
export function userAgent(): string {
  product ??= `Holdfast/${release({}).version}`;
  return product;
}

/** One attempt, which follows no redirect. Throws Fault, whose cause is the error of the connection. */
export async function exchange(outgoing: Exchange, signal?: Signal): Promise<HttpReply> {
  const { url, msMax, received } = outgoing;
  // A proxy resolves names itself, but an address can be checked here.
  if (!outgoing.isConfigured) hostOf(url);
  const ending = new AbortController();
  const end = () => ending.abort();
  if (signal?.aborted) end();
  signal?.addEventListener('abort', end, { once: true });
  const deadline = msMax === undefined ? undefined : setTimeout(end, msMax);
  let response: IncomingMessage | undefined;
  try {
    response = await send(outgoing, ending.signal);
    const { statusCode = 0 } = response;
    return await replyOf(response, outgoing.replyBytesMax, () => {
      if (received) deadline?.refresh();
      received?.(statusCode);
    });
  } catch (error) {
    if (msMax !== undefined && ending.signal.aborted && !signal?.aborted) {
      const late = Object.assign(new Error('timed out'), { code: 'ETIMEDOUT' });
      throw new Fault(`${url.host} did not respond within ${msMax / 1000} s`, late);
    }
    const what =
      response === undefined
        ? `${url.host} is not responding`
        : `the response from ${url.host} was truncated`;
    throw new Fault(
      `${what}: ${ending.signal.aborted ? 'the request was cancelled' : messageOf(error)}`,
      error,
    );
  } finally {
    clearTimeout(deadline);
    signal?.removeEventListener('abort', end);
  }
}

/** As `exchange`, for a response that is read as it arrives. It fails when the server is silent for `msMax`. */
export async function streamed(
  outgoing: Omit<Exchange, 'replyBytesMax'>,
  signal: Signal,
): Promise<StreamReply> {
  const { url, msMax } = outgoing;
  if (!outgoing.isConfigured) hostOf(url);
  const ending = new AbortController();
  let isKept = false;
  const end = () => {
    clearTimeout(silence);
    signal.removeEventListener('abort', end);
    if (!isKept) ending.abort();
  };
  const silence = msMax === undefined ? undefined : setTimeout(end, msMax);
  signal.addEventListener('abort', end, { once: true });
  if (signal.aborted) end();
  const fail = (what: string, error: unknown): never => {
    const reason = ending.signal.aborted && !signal.aborted ? 'timed out' : messageOf(error);
    end();
    throw new Fault(`${what}: ${reason}`, error);
  };
  const response = await send(outgoing, ending.signal).catch((error) =>
    fail(`${url.host} is not responding`, error),
  );
  async function* body(): AsyncGenerator<Bytes> {
    try {
      for await (const chunk of response) {
        silence?.refresh();
        yield chunk;
      }
      isKept = outgoing.connection?.aborted === false;
    } catch (error) {
      fail(`the response from ${url.host} was truncated`, error);
    } finally {
      end();
    }
  }
  return { ...headOf(response), body: body() };
}

async function send(
  outgoing: Omit<Exchange, 'replyBytesMax'>,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const { method, url, body, tls, socketPath, keeper } = outgoing;
  const headers = {
    'user-agent': userAgent(),
    ...outgoing.headers,
    ...(body !== undefined && { 'content-length': String(Buffer.byteLength(body)) }),
  };
  const proxy = outgoing.isDirect ? undefined : proxyFor(url, process.env);
  const resolve = outgoing.isConfigured ? outgoing.resolve : checkedAddresses;
  const optionsOf = (trust?: Trust) => cachedTlsOptions(trust, keeper);
  const route = { url, tls, optionsOf, proxy, verifiesProxy: true, socketPath, resolve };
  const open = (agent?: Agent) => openRequest(route, { method, headers, signal, agent }).end(body);
  if (keeper && outgoing.isRepeatable && !outgoing.isConfigured && hasUnambiguousFraming(outgoing))
    return overKeptConnection(route, keeper, open);
  const shared = outgoing.connection && agentUntil(outgoing.connection);
  return new Promise((answered, reject) => open(shared).on('response', answered).on('error', reject));
}

/**
 * Whether the request's framing is unambiguous. The headers and body of an AWS login are the client's. If the server could see
 * the end of that request elsewhere, the next login on the connection might get its response.
 */
function hasUnambiguousFraming({
  method,
  headers,
  body = '',
}: Pick<Exchange, 'method' | 'headers' | 'body'>): boolean {
  if (body.length > 0 && method !== 'POST' && method !== 'PUT') return false;
  return Object.entries(headers).every(([name, value]) =>
    name.toLowerCase() === 'content-length'
      ? value === String(Buffer.byteLength(body))
      : !CONNECTION_HEADERS.test(name),
  );
}

function headOf({ statusCode = 0, headers }: IncomingMessage): Omit<HttpReply, 'body'> {
  const texts = Object.entries(headers).map(([name, value]) => [name, String(value)]);
  return { status: statusCode, headers: Object.fromEntries(texts) };
}

async function replyOf(
  response: IncomingMessage,
  bytesMax: number,
  received: () => void,
): Promise<HttpReply> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new Error('the response is too large');
    chunks.push(chunk);
    received();
  }
  const body = Buffer.concat(chunks, bytes);
  return {
    ...headOf(response),
    // Not copied, because a response may be large.
    body: new Uint8Array(body.buffer, body.byteOffset, body.length),
  };
}
