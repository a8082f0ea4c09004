/** Decides whether a failed request may be sent again. A write may be repeated only if it certainly had no effect. */
import type { RequestError } from '../../failure.ts';
import { ApiError, decodedErrors, Redirected, TransportError } from '../errors.ts';

/**
 * `elsewhere`: retry at another address. `later`: retry after a pause. `in-doubt`: do not retry, because the write may have
 * happened.
 */
export type Repeat = 'elsewhere' | 'later' | 'never' | 'in-doubt';

const ON_SECONDARY = 'path disabled in replication DR secondary mode';

/** Classifies the error of a failed request by whether, and where, the request may be retried. */
export function repeatAfter(error: RequestError, isWrite: boolean): Repeat {
  const ifUnknown = isWrite ? 'in-doubt' : 'elsewhere';
  if (error instanceof Redirected) return 'elsewhere';
  if (error instanceof TransportError) return error.isUnsent ? 'elsewhere' : ifUnknown;
  if (!(error instanceof ApiError)) return 'never';
  const [text] = decodedErrors(error.body) ?? [];
  // The server's own 503 means that the request did not run. A proxy may send one after it has passed the request on.
  if (error.status === 503 ? text !== undefined : text === ON_SECONDARY) return 'elsewhere';
  if ([502, 503, 504].includes(error.status)) return ifUnknown;
  return (isWrite ? [412, 429] : [408, 412, 429, 500]).includes(error.status) ? 'later' : 'never';
}
