/** Exports a database secrets mount to Vault or OpenBao (the target); the inverse of `database.ts`. */
import { getUserState } from '../../../backends/accounts/serials.ts';
import {
  CONNECTIONS,
  dialectOf,
  getConnection,
  RETIRED,
} from '../../../backends/engines/database/connection.ts';
import { KEPT } from '../../../backends/engines/database/kept.ts';
import { getRole, ROLES, STATIC_ROLES } from '../../../backends/engines/database/role.ts';
import type { User } from '../../../backends/engines/database/user.ts';
import { sameJson } from '../../../base/json.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { fieldsOf, omitted } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { accountSections, mustBeOwn, USER_ID } from './accounts/users-export.ts';
import { exportConnection } from './database-connection-export.ts';
import { exportRole, exportStaticRole, foldsNames, revocationOf } from './database-role-export.ts';

export const databaseExporter: Exporter = {
  sections: () => [
    { keys: CONNECTIONS, path: pathOf, export: exportConnection, ifLeftOut: 'nothing' },
    { keys: ROLES, path: 'roles/', export: exportRole, ifLeftOut: 'nothing' },
    { keys: STATIC_ROLES, path: 'static-roles/', export: exportStaticRole, ifLeftOut: 'nothing' },
    { keys: RETIRED, export: reportRetired, ifLeftOut: 'nothing' },
    { keys: 'password/root/', skipped: 'read with its connection' },
    { keys: 'password/static/', skipped: 'read with its static role' },
    { keys: KEPT, skipped: 'a copy of a connection; a lease that has only this copy is reported' },
    {
      keys: 'left-user/',
      skipped: 'users that their revocation statements have disabled; nothing deletes them',
    },
    ...accountSections(pathOf),
  ],
  // The `internal` of each lease of this engine is a User.
  lease: async (item, { internal }) => ({ internal: await leaseOf(item, internal as User) }),
};

function pathOf(connection: string): string {
  return `config/${connection}`;
}

/** Reports a deleted connection that Holdfast keeps in order to drop its remaining users. */
async function reportRetired(item: ExportItem): Promise<void> {
  item.report(
    'loss',
    'it was deleted, and the target cannot drop the users that it still has: revoke their leases before the export',
    pathOf(item.name),
  );
}

/** Returns the `internal_data` with which the target revokes a dynamic user. */
async function leaseOf(item: ExportItem, user: User): Promise<Json> {
  const state = await getUserState(item.view, user);
  const name = (typeof state === 'object' && state.createdAs) || user.name;
  const connection = await getConnection(item.view, user.connection);
  if (name === '')
    throw new Unconvertible('its plugin did not answer, and may have created a user: check the database');
  if (connection === undefined) throw new Unconvertible(`the connection of the user ${name} was deleted`);
  if (!user.isNamedByPlugin) await mustBeOwn(item, user);
  if (item.isLeftOut(pathOf(connection.name)))
    item.report(
      'loss',
      'its leases are exported, but cannot be revoked until you create it in the target',
      pathOf(connection.name),
    );

  const found = await getRole(item.view, user.role);
  const role = found?.connection === connection.name ? found : undefined;
  const statements = revocationOf(connection, (role ?? user).revocation, user.hosts);
  const ofRole =
    role && revocationOf(connection, role.revocation, dialectOf(connection)?.hostsIn?.(role.creation));
  // The target prefers the connection and the statements of the role to those of the lease. No role has a space in its name.
  const isDetached = found !== undefined && !sameJson(ofRole, statements);
  if (isDetached)
    item.report(
      'note',
      'the leases from before its connection or its hosts were changed can be revoked, but not renewed',
      `roles/${user.role}`,
    );
  const ofHoldfast = 'for a failover, or for a mount that was moved';
  return fieldsOf(user, {
    ...USER_ID,
    connection: 'db_name',
    name: () => ({
      secret_type: 'creds',
      username: role && user.isUnique && foldsNames(connection, role) ? name.toLowerCase() : name,
    }),
    role: (own) => ({ role: isDetached ? `former ${own}` : own }),
    revocation: () => ({ revocation_statements: statements }),
    hosts: { omitted: 'in revocation_statements' },
    ...omitted(ofHoldfast, 'maxTime', 'target', 'intendedEnd', 'isNamedByPlugin', 'isExternal'),
  });
}
