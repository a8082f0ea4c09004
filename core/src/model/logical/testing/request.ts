/** Requests for tests. */
import type { Request } from '../request.ts';

// biome-ignore lint/suspicious/noExplicitAny: tests look into responses of many shapes
export type AnyJson = any;

/** A request from loopback that has nothing but what is `given`. */
export function testRequest(given: Pick<Request, 'operation' | 'path'> & Partial<Request>): Request {
  return {
    id: 'request-1',
    body: {},
    query: {},
    token: undefined,
    wrapTtlMs: undefined,
    wrapFormat: 'token',
    remoteAddress: '127.0.0.1',
    remotePort: 50_000,
    headers: {},
    listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
    ...given,
  };
}
