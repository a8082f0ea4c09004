/**
 * What a recursive list may show. The capability `scan` on a folder covers everything below it, except where a rule further down
 * says otherwise.
 */
import { permissionDenied } from '../../base/refusal.ts';
import type { Acl } from '../policy/acl.ts';
import type { Context } from './context.ts';

export type ScanAccess = {
  readonly acl: Acl;
  /** Whether the names in a folder are shown: no rule is for it, or the one that decides grants `list` or `scan`. */
  readonly showsFolder: (path: string) => boolean;
  /** Whether an item in such a folder is shown. */
  readonly showsItem: (path: string) => boolean;
};

/** The caller's access. Paths are relative to the request's namespace, and those of folders end with a slash. */
export function scanAccess({ caller, request }: Pick<Context, 'caller' | 'request'>): ScanAccess {
  if (caller === undefined) throw permissionDenied();
  const { acl } = caller;
  const allows = (operation: 'list' | 'scan', path: string) =>
    acl.decide({ operation, path, body: {}, wrapTtlMs: request.wrapTtlMs }).allowed;
  return {
    acl,
    showsFolder: (path) =>
      allows('scan', path) || allows('list', path) || acl.permissions({ path }) === undefined,
    showsItem: (path) => !acl.denies({ path }),
  };
}
