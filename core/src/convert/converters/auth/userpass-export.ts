/** Exports a userpass auth mount to Vault or OpenBao. */
import { USERS, type User } from '../../../backends/auth/userpass/user.ts';
import { toBase64, utf8 } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { entrySection } from '../entry-section.ts';
import { fieldsWithToken } from './token-fields-export.ts';
import { TWINS } from './userpass.ts';

export const userpassExporter: Exporter = {
  sections: () => [entrySection({ keys: USERS, path: 'users/', target: 'user/' }, 'nothing', userFields)],
  // A renewal finds the user by the metadata of the token.
  login: async () => ({}),
};

function userFields(item: ExportItem): Promise<Json> {
  const { legacy: oldNames, ...user } = item.json<User>();
  return fieldsWithToken(item, { ...user, oldNames }, TWINS, {
    passwordHash: (hash) => ({ PasswordHash: toBase64(utf8(hash)) }),
    passwordTime: { omitted: 'the target does not record it' },
  });
}
