/** Limits on every connection and role. */

import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { isNewNameTooLong } from '../../../model/logical/new-name.ts';

const NAME_LENGTH_MAX = 256;
/** Large enough for a CA bundle, or for thousands of grants. */
const ENTRY_LENGTH_MAX = 512 * 1024;

type Entry = { readonly name: string };

/**
 * Throws Refusal 400 if a connection or role is too large, or if its name is too long. An existing entry (`old`) and one from a
 * Vault snapshot may keep a longer name.
 */
export function checkEntry(call: Pick<Context, 'isConversion'>, entry: Entry, old: Entry | undefined): void {
  if (isNewNameTooLong(call, entry.name, old, NAME_LENGTH_MAX))
    throw badRequest(`a name has up to ${NAME_LENGTH_MAX} characters`);
  if (JSON.stringify(entry).length > ENTRY_LENGTH_MAX) {
    throw badRequest(`the settings and statements are longer than ${ENTRY_LENGTH_MAX / 1024} KiB`);
  }
}
