/** Names of roles, which auth methods keep in lower case. */
import { isIdentifier } from '../../base/identifier.ts';
import { errorList, Refusal } from '../../base/refusal.ts';

/** Vault's answer for a path that it does not have, and for one below a role that is not there. */
export function unsupportedPath(): Refusal {
  return new Refusal(404, errorList(['unsupported path']));
}

/** The name in lower case. Refusal 404 for one that cannot be: letters, digits and "_", inside also "." and "-". */
export function roleName(given: string): string {
  if (/^\s|\s$/.test(given)) {
    const { errors } = unsupportedPath();
    throw new Refusal(404, [...errors, `the name ${JSON.stringify(given)} begins or ends with a space`]);
  }
  if (!isIdentifier(given)) throw unsupportedPath();
  return given.toLowerCase();
}
