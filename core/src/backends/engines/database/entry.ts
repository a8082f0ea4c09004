/** What holds for every connection and role. */
import { badRequest } from '../../../base/refusal.ts';

const NAME_LENGTH_MAX = 256;
/** Room for a bundle of authorities, or for thousands of grants. */
const ENTRY_LENGTH_MAX = 512 * 1024;

export function checkEntry(entry: { readonly name: string }): void {
  if (entry.name.length > NAME_LENGTH_MAX) throw badRequest(`a name has up to ${NAME_LENGTH_MAX} characters`);
  if (JSON.stringify(entry).length > ENTRY_LENGTH_MAX) {
    throw badRequest(`the settings and statements are longer than ${ENTRY_LENGTH_MAX / 1024} KiB`);
  }
}
