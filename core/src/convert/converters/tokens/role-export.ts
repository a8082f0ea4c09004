/** Exports a token role to Vault or OpenBao. */
import { getRole, ROLE_FIELDS } from '../../../backends/auth/token/role.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf } from '../../contract/fields.ts';
import { TOKEN_TYPES } from '../system/mount-config.ts';
import { TOKEN_ROLES } from './role.ts';

export async function exportRole(item: ExportItem): Promise<void> {
  // While roles move to the shared keys, the entry of this item may not be the one in force.
  const role = await getRole(item.tx, item.name);
  if (role === undefined) return;
  const fields = fieldsOf(role, {
    name: 'name',
    ...decisionsOf(ROLE_FIELDS),
    type: (type) => ({ token_type: TOKEN_TYPES.lastIndexOf(type) }),
    old: (old) => fieldsOf(old, decisionsOf(ROLE_FIELDS.old)),
  });
  item.put(TOKEN_ROLES + item.name, fields);
  item.verify(`roles/${item.name}`);
}
