/** The access level that a path of a plugin requires. */

import type { Access } from '@holdfast/api';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import type { SpecialPaths } from '../../base/plugins.ts';
import type { Request } from '../../model/logical/request.ts';
import { type MountEntry, pathInNamespace } from '../../model/mounts/mount.ts';

export type PluginAccess = Exclude<Access, 'dr-operation'>;

/**
 * Returns the request path within the mount, as the client sent it and as policies see it. The path of a list request ends with
 * one slash.
 */
export function pathBelow(mount: MountEntry, { operation, path }: Request): string {
  return (operation === 'list' ? `${withoutTrailingSlashes(path)}/` : path).slice(
    pathInNamespace(mount).length,
  );
}

/**
 * Returns the access that a path requires. Plugin routes often allow a trailing slash, which must not exempt a caller from
 * `sudo`.
 */
export function accessAt(
  { root, unauthenticated }: SpecialPaths,
  mount: MountEntry,
  path: string,
): PluginAccess {
  if (isAmong(root, path) || isAmong(root, withoutTrailingSlashes(path))) return 'sudo';
  if (!isAmong(unauthenticated, path)) return 'token';
  return mount.table === 'auth' ? 'login' : 'unauthenticated';
}

/** Whether `path` matches one of the patterns, in which `+` is one segment and a final `*` is any suffix. */
export function isAmong(patterns: readonly string[], path: string): boolean {
  return patterns.some((pattern) => matches(pattern, path));
}

function matches(pattern: string, path: string): boolean {
  const isPrefix = pattern.endsWith('*');
  const wanted = (isPrefix ? pattern.slice(0, -1) : pattern).split('/');
  const given = path.split('/');
  if (isPrefix ? given.length < wanted.length : given.length !== wanted.length) return false;
  return wanted.every((segment, at) =>
    isPrefix && at === wanted.length - 1
      ? given[at]?.startsWith(segment)
      : segment === '+' || segment === given[at],
  );
}
