/** Limits on the size of the AWS engine's settings and roles, and on role names. */

import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { isNewNameTooLong } from '../../../model/logical/new-name.ts';

/** IAM takes a policy of up to this length. */
const ENTRY_LENGTH_MAX = 128 * 1024;
/** A role's name also names the inline policy of its users. */
const NAME_LENGTH_MAX = 128;

export function checkSize(entry: object): void {
  if (JSON.stringify(entry).length > ENTRY_LENGTH_MAX)
    throw badRequest(`the fields are longer than ${ENTRY_LENGTH_MAX / 1024} KiB`);
}

/**
 * Throws Refusal 400 for an invalid role name. The length limit applies only to a new role (`old` is undefined) that does not
 * come from a Vault snapshot.
 */
export function checkName(call: Pick<Context, 'isConversion'>, name: string, old: object | undefined): void {
  if (!/^\w(?:[\w.@-]*\w)?$/.test(name) || isNewNameTooLong(call, name, old, NAME_LENGTH_MAX)) {
    throw badRequest(
      `a role name has up to ${NAME_LENGTH_MAX} letters, digits and "_", and may have ".", "@" and "-" between them`,
    );
  }
}
