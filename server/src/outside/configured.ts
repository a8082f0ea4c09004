/** Calls to the services that the server's own configuration names, and their JSON responses. */
import { isObject } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { HTTP_REPLY_BYTES_MAX, type HttpReply } from '@holdfast/core/base/outside';
import { type Exchange, exchange } from './exchange.ts';

export type Question = Pick<Exchange, 'method' | 'url' | 'headers' | 'body' | 'socketPath' | 'tls'> &
  Partial<Pick<Exchange, 'replyBytesMax'>>;

/** Less than the deadline of a call to a seal, so that the error names the host that is silent. */
const REQUEST_MS_MAX = 8000;
const REASON_CHARACTERS_MAX = 400;

/** A proxy cannot reach the metadata service of this machine, and must not see its tokens. */
const METADATA_HOST = /^(?:169\.254\.\d+\.\d+|\[fd00:ec2::254\]|metadata\.google\.internal\.?)$/;

/** Throws Fault when there is no response within `msMax`. */
export function askConfigured(
  question: Question,
  signal?: Signal,
  msMax = REQUEST_MS_MAX,
): Promise<HttpReply> {
  const isDirect = question.socketPath !== undefined || METADATA_HOST.test(question.url.hostname);
  return exchange(
    { replyBytesMax: HTTP_REPLY_BYTES_MAX, ...question, msMax, isConfigured: true, isDirect },
    signal,
  );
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
