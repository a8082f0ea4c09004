/** Calls to the services that the server's own configuration names, and their JSON responses. */
import { isObject } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { HTTP_REPLY_BYTES_MAX, type HttpReply } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { type Exchange, exchange, trustFor } from './exchange.ts';

/** Without `tls`, the CAs of this machine are trusted. */
export type Question = Pick<Exchange, 'method' | 'url' | 'headers' | 'body' | 'socketPath'> &
  Partial<Pick<Exchange, 'tls' | 'replyBytesMax'>>;

/** Less than the deadline of a call to a seal, so that the error names the host that is silent. */
const REQUEST_MS_MAX = 8000;
const REASON_CHARACTERS_MAX = 400;

/** A proxy cannot reach the metadata service of this machine, and must not see its tokens. */
const METADATA_HOST = /^(?:169\.254\.\d+\.\d+|\[fd00:ec2::254\]|metadata\.google\.internal\.?)$/;

/** Throws Fault when there is no response within `msMax`. */
export async function askConfigured(
  question: Question,
  signal?: Signal,
  msMax = REQUEST_MS_MAX,
): Promise<HttpReply> {
  const { url } = question;
  const tls = question.tls ?? (await trustFor(url, undefined));
  const cancelled = new AbortController();
  const cancel = () => cancelled.abort();
  if (signal?.aborted) cancel();
  signal?.addEventListener('abort', cancel, { once: true });
  const deadline = AbortSignal.timeout(msMax);
  const isDirect = question.socketPath !== undefined || METADATA_HOST.test(url.hostname);
  try {
    return await exchange(
      { replyBytesMax: HTTP_REPLY_BYTES_MAX, ...question, tls, isConfigured: true, isDirect },
      AbortSignal.any([cancelled.signal, deadline]),
    );
  } catch (error) {
    throw deadline.aborted ? new Fault(`${url.host} did not respond within ${msMax / 1000} s`) : error;
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
}

/** Empty for anything else. A parser's error would quote the text, which may hold a key. */
export function jsonObjectOf(bytes: Bytes): Readonly<Record<string, unknown>> {
  try {
    const json: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return isObject(json) ? json : {};
  } catch {
    return {};
  }
}

/** A service's own words, on one line of bounded length. */
export function quoted(reason: unknown): string {
  const text = typeof reason === 'string' ? reason.replace(/\s+/g, ' ').trim() : '';
  return text.slice(0, REASON_CHARACTERS_MAX) || 'no reason given';
}
