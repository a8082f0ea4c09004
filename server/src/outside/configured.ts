/** Calls to the services that the server's own configuration names, and their JSON responses. */
import { objectOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { tryParseJson } from '@holdfast/core/base/json';
import { HTTP_REPLY_BYTES_MAX, type HttpReply } from '@holdfast/core/base/outside';
import { type Exchange, exchange } from './exchange.ts';
import { withRetries } from './retries.ts';

export type ConfiguredRequest = Pick<Exchange, 'method' | 'url' | 'headers' | 'body' | 'socketPath' | 'tls'> &
  Partial<Pick<Exchange, 'replyBytesMax'>> & {
    /** Disables retries here. The caller has its own schedule, and a retry would delay it or send outdated state. */
    readonly isRetriedByCaller?: boolean;
  };

/**
 * The timeout of one attempt. Two attempts fit in the deadline of a call to a seal, so that the error can name the host that does
 * not respond.
 */
export const ATTEMPT_MS_MAX = 8000;
const REASON_CHARACTERS_MAX = 400;

/** A proxy cannot reach the metadata service of this machine, and must not see its tokens. */
const METADATA_HOST = /^(?:169\.254\.\d+\.\d+|\[fd00:ec2::254\]|metadata\.google\.internal\.?)$/;

/** Sends a request, and retries it after a transient failure. Throws Fault if the last attempt gets no response. */
export function callConfigured(request: ConfiguredRequest, signal?: Signal): Promise<HttpReply> {
  const isDirect = request.socketPath !== undefined || METADATA_HOST.test(request.url.hostname);
  const limits = { replyBytesMax: HTTP_REPLY_BYTES_MAX, msMax: ATTEMPT_MS_MAX };
  const attempt = () => exchange({ ...limits, ...request, isConfigured: true, isDirect }, signal);
  return request.isRetriedByCaller ? attempt() : withRetries(attempt, signal);
}

/** Parses a JSON object, and returns an empty one for anything else. A parser's error would quote the text, which may hold a key. */
export function jsonObjectOf(bytes: Bytes): Readonly<Record<string, unknown>> {
  return objectOf(tryParseJson(new TextDecoder().decode(bytes)));
}

/** A service's own error message, on one line of bounded length. */
export function quoted(reason: unknown): string {
  const text = typeof reason === 'string' ? reason.replace(/\s+/g, ' ').trim() : '';
  return text.slice(0, REASON_CHARACTERS_MAX) || 'no reason given';
}
