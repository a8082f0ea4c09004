/** Exports a userpass auth mount to Vault or OpenBao. */
import { USERS, type User } from '../../../backends/auth/userpass/user.ts';
import { toBase64, utf8 } from '../../../base/bytes.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { IN_TOKEN_FIELDS, storedTokenFields } from './token-fields-export.ts';
import { TWINS } from './userpass.ts';

export const userpassExporter: Exporter = {
  sections: () => [
    { keys: USERS, path: (name) => `users/${name}`, export: exportUser, ifLeftOut: 'nothing' },
  ],
  // A renewal finds the user by the metadata of the token.
  login: async () => ({}),
};

async function exportUser(item: ExportItem): Promise<void> {
  const user = item.json<User>();
  const path = `users/${item.name}`;
  item.put(`user/${item.name}`, {
    ...fieldsOf(user, {
      passwordHash: (hash) => ({ PasswordHash: toBase64(utf8(hash)) }),
      passwordTime: { omitted: 'the target does not record it' },
      token: IN_TOKEN_FIELDS,
      legacy: IN_TOKEN_FIELDS,
    }),
    ...(await storedTokenFields(item, path, { token: user.token, oldNames: user.legacy }, TWINS)),
  });
  item.verify(path);
}
