/** Names of SSH roles and TOTP keys, which are often email addresses. */
import { Refusal } from '../../base/refusal.ts';

/** Returns the name unchanged. Throws Refusal 404, as for any unknown path, if it is invalid. */
export function accountName(given: string): string {
  if (/^\w(?:[\w.@-]*\w)?$/.test(given)) return given;
  throw new Refusal(
    404,
    'unsupported path; a name has letters, digits and "_", and within it also "-", "." and "@"',
  );
}
