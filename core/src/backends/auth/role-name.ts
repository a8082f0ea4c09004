/** Names of roles, which auth methods keep in lower case. */
import { isIdentifier } from '../../base/identifier.ts';
import { errorList, Refusal } from '../../base/refusal.ts';

/** Vault's error for an unknown path, and for a path below a role that does not exist. */
export function unsupportedPath(): Refusal {
  return new Refusal(404, errorList(['unsupported path']));
}

/**
 * Returns the name in lower case. Throws Refusal 404 unless it consists of letters, digits and "_", with "." and "-" allowed
 * inside.
 */
export function roleName(given: string): string {
  if (/^\s|\s$/.test(given)) {
    const { errors } = unsupportedPath();
    throw new Refusal(404, [...errors, `the name ${JSON.stringify(given)} begins or ends with a space`]);
  }
  if (!isIdentifier(given)) throw unsupportedPath();
  return given.toLowerCase();
}
