/** Requests in flight beyond the limit of the process, which only health checks and the root namespace's operators may use. */
import { isOperatorPath } from '@holdfast/core/requests/kernel/bulkheads/operator-paths';
import { STATUS_PATHS } from '@holdfast/core/requests/kernel/response/respond';
import type { HttpRequest } from './messages.ts';

const OPERATORS = 256;
/**
 * Probes have their own reserve. No caller is authenticated yet, so anyone can fill the operators' reserve with slow bodies,
 * whereas a probe has no body.
 */
const PROBES = 512;

/** Returns how far a request may exceed the limit on requests in flight. It is decided by path and namespace, before authentication. */
export function reserveFor(
  { method, url = '', headers }: Pick<HttpRequest, 'method' | 'url' | 'headers'>,
  chroot: string | undefined,
): number {
  const path = /^\/v1\/([^?]*)/.exec(url)?.[1] ?? '';
  if (STATUS_PATHS.has(path) && (method === 'GET' || method === 'HEAD')) return PROBES;
  const isInRoot =
    chroot === undefined && /^\/?(?:root\/?)?$/.test(String(headers['x-vault-namespace'] ?? ''));
  return isInRoot && isOperatorPath(path) ? OPERATORS : 0;
}
