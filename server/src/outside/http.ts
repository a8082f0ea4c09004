/**
 * Calls external servers as Go's HTTP client does: basic authentication from the URL, redirects and gzip. The caller limits the
 * time, and this file the size. Errors name a server only by its host. It also reads the service account files of its pod.
 * `keeper` is the owner for which a call's connection and TLS context may be cached.
 */
import { promisify } from 'node:util';
import type { ConnectionOwner } from '@holdfast/core/base/connection-owner';
import type { Signal } from '@holdfast/core/base/env';
import {
  HTTP_REPLY_BYTES_MAX,
  type HttpReply,
  type OutboundRequest,
  type Outside,
} from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { exchange, streamed } from './exchange.ts';
import { readPodFiles } from './pod-files.ts';
import { basicAuthOf } from './proxy.ts';
import { connectionFault } from './retries.ts';
import { validation } from './validation.ts';

/** Vault reads all its data once before the first byte of a snapshot, within a request limit of 90 s by default. */
const STREAM_SILENT_MS_MAX = 120_000;
const REDIRECTS_MAX = 10;
const REDIRECTS_AS_GET: ReadonlySet<number> = new Set([301, 302, 303]);
const REDIRECTS_WITH_BODY: ReadonlySet<number> = new Set([307, 308]);

/** A "/", "?" or "#" in a password ends the host early: the user or a part of the password would be looked up, and named in errors. */
const AMBIGUOUS = /^\s*https?:\/\/[^/?#@]*(?::\d*[?#][^/]*@|@[^/?#]*[/?#].*@)/is;

export const httpOutside: Outside = {
  validation,
  podFiles: () => readPodFiles(),
  stream: async ({ url, headers = {}, ...outgoing }, signal) =>
    streamed({ ...outgoing, url: parseUrl(url), headers, msMax: STREAM_SILENT_MS_MAX }, signal),
  async http(first, signal, keeper) {
    let outgoing = first;
    let url = parseUrl(outgoing.url);
    for (let hop = 0; hop <= REDIRECTS_MAX; hop++) {
      const reply = await sendOnce(url, outgoing, signal, keeper);
      const { location } = reply.headers;
      const isRedirect = REDIRECTS_AS_GET.has(reply.status) || REDIRECTS_WITH_BODY.has(reply.status);
      if (outgoing.unverified || outgoing.followsNoRedirect || !isRedirect || location === undefined)
        return reply;
      const next = parseUrl(location, url);
      // Go would follow this redirect, but keys and revocation lists that arrive unencrypted prove nothing.
      if (url.protocol === 'https:' && next.protocol !== 'https:') {
        throw new Fault(`${url.host} redirects from https to plain http`);
      }
      if (REDIRECTS_AS_GET.has(reply.status)) {
        const { body: _body, bytes: _bytes, ...bare } = withoutHeader(outgoing, 'content-type');
        outgoing = { ...bare, method: 'GET', hasSecretBody: false };
      }
      if (outgoing.hasSecretBody && next.host !== url.host)
        throw new Fault(`${url.host} redirects to ${next.host}, to which the stored secret is not sent`);
      // A token that was meant for one server is not sent to another.
      if (!`.${next.host}`.endsWith(`.${url.host}`)) outgoing = withoutHeader(outgoing, 'authorization');
      url = next;
    }
    throw new Fault(`${url.host} redirects more than ${REDIRECTS_MAX} times`);
  },
};

function parseUrl(text: string, base?: URL): URL {
  const url = URL.parse(text, base?.href);
  const isAmbiguous = base === undefined && AMBIGUOUS.test(text);
  if (url !== null && !isAmbiguous && (url.protocol === 'https:' || url.protocol === 'http:')) return url;
  if (base !== undefined)
    throw new Fault(`${base.host} redirects to something that is not a URL like https://host/path`);
  const hint = text.includes('@') ? '; percent-encode the user and the password' : '';
  throw new Fault(`the address is not a URL like https://host/path${hint}`);
}

function withoutHeader(outgoing: OutboundRequest, name: string): OutboundRequest {
  const { [name]: _dropped, ...headers } = outgoing.headers ?? {};
  return { ...outgoing, headers };
}

async function sendOnce(
  url: URL,
  outgoing: OutboundRequest,
  signal: Signal,
  keeper?: ConnectionOwner,
): Promise<HttpReply> {
  const { method, isRepeatable, replyBytesMax = HTTP_REPLY_BYTES_MAX } = outgoing;
  const authorization = basicAuthOf(url);
  const headers = {
    accept: 'application/json, */*',
    'accept-encoding': 'gzip',
    ...(authorization && { authorization }),
    ...outgoing.headers,
  };
  const tls = { ca: outgoing.caPem || undefined, skipVerify: outgoing.unverified };
  const body = outgoing.bytes ?? outgoing.body;
  const reply = await exchange(
    { method, url, headers, body, tls, replyBytesMax, keeper, isRepeatable },
    signal,
  ).catch((error: unknown) => {
    throw error instanceof Fault ? connectionFault(error.message, error.cause) : error;
  });
  if (reply.headers['content-encoding']?.toLowerCase() !== 'gzip' || reply.body.length === 0) return reply;
  const { gunzip } = process.getBuiltinModule('node:zlib');
  const plain = await promisify(gunzip)(reply.body, { maxOutputLength: replyBytesMax }).catch((error) => {
    const reason = error.code === 'ERR_BUFFER_TOO_LARGE' ? 'is too large' : 'is not valid gzip';
    throw new Fault(`the response from ${url.host} ${reason}`, error);
  });
  return { ...reply, body: new Uint8Array(plain.buffer, plain.byteOffset, plain.length) };
}
