/** Names of entities and groups, which are given in a body and asked for in a path, and of keys and roles. */

import { utf8 } from '../../../base/bytes.ts';
import { isIdentifier } from '../../../base/identifier.ts';
import { PATH_BYTES_MAX } from '../../../base/limits.ts';
import { isPrintable } from '../../../base/printable.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';

const NAME_BYTES_MAX = PATH_BYTES_MAX - '/v1/identity/entity/name/'.length;

/**
 * The name after a write. Refusal 400 for a new one that a path cannot hold. The `current` one always passes, since clients
 * repeat it with every change.
 */
export function checkedName(name: string | undefined, current: string): string {
  if (!name || name === current) return current;
  if (utf8(name).length > NAME_BYTES_MAX)
    throw badRequest(`name cannot contain more than ${NAME_BYTES_MAX} bytes`);
  if (!isPrintable(name)) throw badRequest('name contains unprintable characters, such as a line break');
  if (name.split('/').some((part) => part === '.' || part === '..')) {
    throw badRequest('name cannot contain "." or ".." between slashes');
  }
  // A slash at the beginning passes: the groups of Keycloak have one.
  if (name.includes('//') || name.endsWith('/')) throw badRequest('name cannot contain "//" or end in "/"');
  return name;
}

/** Refusal 404, as for any path that leads nowhere, unless a key or role of identity tokens can have the name. */
export function checkPlainName(name: string): void {
  if (isIdentifier(name)) return;
  throw new Refusal(
    404,
    'unsupported path; the name of a key or role has letters, digits and "_", and within it also "-" and "."',
  );
}

/**
 * The entity or group that a path names. Refusal 400 when the body gives another id: Vault would change that one, which the
 * policies were not asked about.
 */
export function checkedId<T extends { readonly id: string }>(
  named: T | undefined,
  id: string | undefined,
): T | undefined {
  if (id && id !== named?.id)
    throw badRequest('"id" does not belong to the name in the path; to rename, write to the path of the id');
  return named;
}
