/**
 * Determines which extra events a caching subscriber, such as Vault Proxy or the Vault Secrets Operator, needs to keep its cache
 * current. Catch-up events are sent when it connects, one for each secret that it may see, so that it rereads what changed while
 * it was disconnected. The client requests them with a header, or is recognized by its handshake.
 */
import { badRequest } from '../../../base/refusal.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { Interest } from './rights.ts';

/**
 * This is a header because the Vault Secrets Operator and Vault Proxy can be configured with a header, but not with a query
 * parameter.
 */
export const CATCH_UP_HEADER = 'x-holdfast-catch-up';

/** The Vault Secrets Operator adds its `User-Agent` to any that is configured. */
const OPERATOR = /(?:^|[ ,])vso\//;

/** Whether the `User-Agent` is the default of Go's HTTP client. Vault Proxy sends none of its own in a WebSocket handshake. */
export function isGoClient(userAgent = ''): boolean {
  return userAgent.startsWith('Go-http-client/');
}

/** Returns whether the subscriber gets catch-up events when it connects, and events for individual secret versions. */
export function cacheNeedsOf(
  { headers }: Request,
  type: string,
  namespaces: readonly string[],
): Pick<Interest, 'catchUp' | 'cachesVersions'> {
  const { [CATCH_UP_HEADER]: requested, 'user-agent': userAgent } = headers;
  if (requested === 'latest' || requested === 'versions')
    return { catchUp: requested, cachesVersions: requested === 'versions' };
  if (requested === 'none') return {};
  if (requested !== undefined) throw badRequest('X-Holdfast-Catch-Up must be "latest", "versions" or "none"');
  if (OPERATOR.test(userAgent ?? '')) return { catchUp: 'latest' };
  // This recognizes the first subscription of a Vault Proxy. For its later ones, the HTTP server adds the catch-up header.
  return { cachesVersions: isGoClient(userAgent) && type === 'kv*' && namespaces.join() === '*' };
}
