/** The `sudo` capability, for handlers that need it only for some requests. */

import type { Context } from './context.ts';

/** Whether the caller has sudo on the path it called. */
export function hasSudo({ caller, request }: Pick<Context, 'caller' | 'request'>): boolean {
  const { operation, path, body, wrapTtlMs } = request;
  return caller?.acl.decide({ operation, path, body, wrapTtlMs }).sudo === true;
}
