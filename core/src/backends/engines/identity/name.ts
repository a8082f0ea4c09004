/** Validates the names of entities and groups, which are set in a body and looked up in a path, and of keys and roles. */

import { utf8 } from '../../../base/bytes.ts';
import { isIdentifier } from '../../../base/identifier.ts';
import { PATH_BYTES_MAX } from '../../../base/limits.ts';
import { isPrintable } from '../../../base/printable.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';

const NAME_BYTES_MAX = PATH_BYTES_MAX - '/v1/identity/entity/name/'.length;

/**
 * Returns the name after a write. Throws Refusal 400 for a new one that cannot appear in a path. The `current` one is always
 * accepted, since clients repeat it with every change.
 */
export function checkedName(name: string | undefined, current: string): string {
  if (!name || name === current) return current;
  if (utf8(name).length > NAME_BYTES_MAX)
    throw badRequest(`name cannot contain more than ${NAME_BYTES_MAX} bytes`);
  if (!isPrintable(name)) throw badRequest('name contains unprintable characters, such as a line break');
  if (name.split('/').some((part) => part === '.' || part === '..')) {
    throw badRequest('name cannot contain "." or ".." between slashes');
  }
  // A leading slash is allowed: Keycloak's groups have one.
  if (name.includes('//') || name.endsWith('/')) throw badRequest('name cannot contain "//" or end in "/"');
  return name;
}

/** Throws Refusal 404, as for any unknown path, unless the name is valid for a key or role of identity tokens. */
export function checkPlainName(name: string): void {
  if (isIdentifier(name)) return;
  throw new Refusal(
    404,
    'unsupported path; the name of a key or role has letters, digits and "_", and within it also "-" and "."',
  );
}

/**
 * Returns the entity or group that a path names. Throws Refusal 400 if the body gives another ID: Vault would change that one,
 * which the policies did not authorize.
 */
export function checkedId<T extends { readonly id: string }>(
  named: T | undefined,
  id: string | undefined,
): T | undefined {
  if (id && id !== named?.id)
    throw badRequest('"id" does not belong to the name in the path; to rename, write to the path of the id');
  return named;
}
