/** What holds for every write of settings and roles. */
import { badRequest } from '../../../base/refusal.ts';

/** IAM takes a policy of up to this length. */
const ENTRY_LENGTH_MAX = 128 * 1024;

export function checkSize(entry: object): void {
  if (JSON.stringify(entry).length > ENTRY_LENGTH_MAX)
    throw badRequest(`the fields are longer than ${ENTRY_LENGTH_MAX / 1024} KiB`);
}

/** A role's name also names the inline policy of its users. */
export function checkName(name: string): void {
  if (!/^\w(?:[\w.@-]{0,126}\w)?$/.test(name)) {
    throw badRequest(
      'a role name has up to 128 letters, digits and "_", and may have ".", "@" and "-" between them',
    );
  }
}
