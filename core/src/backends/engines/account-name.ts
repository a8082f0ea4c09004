/** Names of SSH roles and TOTP keys, which are often mail addresses. */
import { Refusal } from '../../base/refusal.ts';

/** The name as it is. Refusal 404, as for any path that leads nowhere, when it cannot be one. */
export function accountName(given: string): string {
  if (/^\w(?:[\w.@-]*\w)?$/.test(given)) return given;
  throw new Refusal(
    404,
    'unsupported path; a name has letters, digits and "_", and within it also "-", "." and "@"',
  );
}
