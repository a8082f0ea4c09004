/** One HTTP request of this server and its answer. Every call to the outside shares its proxy rules, trust and address checks. */

import { type IncomingMessage, request as requestPlain } from 'node:http';
import { request as requestTls } from 'node:https';
import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import type { HttpReply } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { release } from '../release.ts';
import { checkedLookup, hostOf } from './addresses.ts';
import { trusting, trustingMachine } from './authorities.ts';
import { type ProxyRoute, proxiedOptions, proxyAgent, proxyFor } from './proxy.ts';

export type Exchange = {
  readonly method: string;
  readonly url: URL;
  /** In lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Bytes | undefined;
  /** Whom an https server must be trusted by, and the client's certificate. */
  readonly tls: ConnectionOptions | undefined;
  readonly replyBytesMax: number;
  /** Uses no proxy: the clusters of a replication set reach each other directly. */
  readonly isDirect?: boolean;
  /** The address is from the server's own configuration, not from a client, so it may be link-local. */
  readonly isConfigured?: boolean;
  /** A unix socket to dial in place of the URL's host. */
  readonly socketPath?: string | undefined;
};

let product: string | undefined;

/** Some web application firewalls refuse a request without one. */
export function userAgent(): string {
  product ??= `Holdfast/${release({}).version}`;
  return product;
}

/** Trusts the CAs of `caPem`, or else those of this machine. Undefined for plain HTTP. */
export async function trustFor(url: URL, caPem: string | undefined): Promise<ConnectionOptions | undefined> {
  if (url.protocol !== 'https:') return undefined;
  return caPem ? trusting(caPem) : { secureContext: await trustingMachine() };
}

/** The proxy that the server's environment gives `url`. The CAs of the call or of this machine vouch for an https proxy. */
function serverProxyFor(url: URL, tls: ConnectionOptions | undefined): ProxyRoute | undefined {
  const proxy = proxyFor(url, process.env);
  const ofCall = tls === undefined ? [] : [() => ({ ...tls, rejectUnauthorized: true })];
  return (
    proxy && { url: proxy, trusts: [...ofCall, async () => ({ secureContext: await trustingMachine() })] }
  );
}

/** Follows no redirect. Throws Fault, whose cause is the error of the connection. */
export async function exchange(question: Exchange, signal: Signal): Promise<HttpReply> {
  const { method, url, body, tls } = question;
  const hostname = question.isConfigured ? url.hostname.replace(/^\[|\]$/g, '') : hostOf(url);
  const isSecure = url.protocol === 'https:';
  const headers = {
    'user-agent': userAgent(),
    ...question.headers,
    ...(body !== undefined && { 'content-length': String(Buffer.byteLength(body)) }),
  };
  const ending = new AbortController();
  const end = () => ending.abort();
  if (signal.aborted) end();
  signal.addEventListener('abort', end, { once: true });
  let response: IncomingMessage | undefined;
  try {
    const proxy = question.isDirect ? undefined : serverProxyFor(url, tls);
    const options = {
      method,
      hostname,
      port: url.port,
      signal: ending.signal,
      // Said here too: an environment variable (NODE_TLS_REJECT_UNAUTHORIZED) must not decide it.
      ...(isSecure && { rejectUnauthorized: true, ...tls }),
      // Node would check the certificate against the name in a Host header.
      ...(isSecure && 'host' in headers && { servername: isIP(hostname) > 0 ? '' : hostname }),
      ...(proxy === undefined
        ? {
            path: url.pathname + url.search,
            headers,
            agent: false,
            socketPath: question.socketPath,
            lookup: question.isConfigured ? undefined : checkedLookup,
          }
        : { ...proxiedOptions(proxy.url, url, headers, ending.signal), agent: proxyAgent(proxy, isSecure) }),
    };
    response = await new Promise<IncomingMessage>((resolve, reject) =>
      (isSecure ? requestTls : requestPlain)(options, resolve).on('error', reject).end(body),
    );
    return await replyOf(response, question.replyBytesMax);
  } catch (error) {
    const what =
      response === undefined
        ? `${url.host} is not responding`
        : `the response from ${url.host} was truncated`;
    throw new Fault(
      `${what}: ${ending.signal.aborted ? 'the request was cancelled' : reasonOf(error)}`,
      error,
    );
  } finally {
    signal.removeEventListener('abort', end);
  }
}

async function replyOf(response: IncomingMessage, bytesMax: number): Promise<HttpReply> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new Error('the response is too large');
    chunks.push(chunk);
  }
  const body = Buffer.concat(chunks, bytes);
  return {
    status: response.statusCode ?? 0,
    headers: Object.fromEntries(
      Object.entries(response.headers).map(([name, value]) => [name, String(value)]),
    ),
    // The same memory: an answer may be large.
    body: new Uint8Array(body.buffer, body.byteOffset, body.length),
  };
}

/** A host with several addresses fails with one error for each. */
function reasonOf(error: unknown): string {
  return messageOf(error instanceof AggregateError ? error.errors[0] : error);
}
