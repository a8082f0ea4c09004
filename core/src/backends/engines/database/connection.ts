/** A connection as it is stored. The password of its root user has an entry of its own (password.ts). */

import type { Fields } from '@holdfast/api';
import { type CONNECTION_DETAILS, databaseConnection } from '@holdfast/api/endpoints/database';
import { matchesAny } from '@holdfast/api/glob';
import { isAmbiguousUrl } from '../../../base/database-url.ts';
import { badRequest } from '../../../base/refusal.ts';
import { computed, type Entry, hidden, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { PluginId } from '../../../model/mounts/external-plugins.ts';
import type { TtlLimits } from '../../../model/tokens/ttl.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { deletePassword } from '../../accounts/password.ts';
import type { Schedule } from '../../accounts/schedule.ts';
import { hasUsers } from '../../accounts/serials.ts';
import type { Dialect } from './dialects/dialect.ts';
import { withTidyPlaceholders } from './dialects/statements.ts';
import { builtInPlugin } from './plugins.ts';

export type Details = Partial<
  Pick<Fields<typeof databaseConnection>, Exclude<keyof typeof CONNECTION_DETAILS, 'password'>>
>;

const field = rowsOf(databaseConnection.fields);

export const CONNECTION_FIELDS = {
  allowedRoles: field('allowed_roles', { vault: SAME }),
  verifies: field('verify_connection', { vault: SAME }),
  passwordPolicy: field('password_policy', { vault: SAME }),
  /** A read shows them under the `vault` name. */
  rotationStatements: field('root_rotation_statements', {
    vault: 'root_credentials_rotate_statements',
    show: hidden,
  }),
  schedule: computed<Schedule>(),
  isScheduleDisabled: field('disable_automated_rotation', {}),
  skipsImportRotation: field('skip_static_role_import_rotation', {}),
};

export type Connection = Entry<typeof CONNECTION_FIELDS> & {
  readonly name: string;
  readonly plugin: string;
  /**
   * Set if an external plugin serves the connection. If absent, the built-in plugin does, whatever the catalog holds. `secrets`
   * are the plugin's own fields that reads hide.
   */
  readonly external?: { readonly version: string; readonly secrets: Json };
  readonly details: Details;
  /** The details in the types that the client sent, without secrets: clients compare them with their own. */
  readonly shownDetails: Json;
  /** The mount's TTL limits at the last write, for leases created outside a request. */
  readonly limits: TtlLimits;
};

export const CONNECTIONS = 'config/';
/** Deleted connections that still have users to drop. */
export const RETIRED = 'retired/';

export function getConnection(view: ReadTx, name: string): Promise<Connection | undefined> {
  return getFrozenJson(view, CONNECTIONS + name);
}

export async function getConnectionOrRetired(view: ReadTx, name: string): Promise<Connection | undefined> {
  return (await getConnection(view, name)) ?? getFrozenJson(view, RETIRED + name);
}

/** Returns the connection. Throws Refusal 400 if it does not exist. */
export async function needConnection(view: ReadTx, name: string): Promise<Connection> {
  const connection = await getConnection(view, name);
  if (connection === undefined)
    throw badRequest(`failed to find entry for connection with name: ${JSON.stringify(name)}`);
  return connection;
}

/** Returns a role's connection. Throws Refusal 400 if it does not exist or does not allow the role. */
export async function connectionFor(
  view: ReadTx,
  role: { readonly name: string; readonly connection: string },
): Promise<Connection> {
  const connection = await needConnection(view, role.connection);
  if (!matchesAny(connection.allowedRoles, role.name))
    throw badRequest(`"${role.name}" is not an allowed role`);
  return connection;
}

export function putConnection(view: Tx, connection: Connection): void {
  putJson(view, CONNECTIONS + connection.name, connection);
  view.delete(RETIRED + connection.name);
}

/** Deletes a connection, but keeps a retired copy for as long as it has dynamic users to drop. */
export async function retireConnection(view: Tx, connection: Connection): Promise<void> {
  view.delete(CONNECTIONS + connection.name);
  putJson(view, RETIRED + connection.name, connection);
  await purgeRetired(view, connection.name);
}

/** Purges a deleted connection and its password once its last user is dropped. */
export async function purgeRetired(view: Tx, name: string): Promise<void> {
  if ((await view.get(RETIRED + name)) === undefined || (await hasUsers(view, name))) return;
  view.delete(RETIRED + name);
  deletePassword(view, `root/${name}`);
}

/** Returns the connection's dialect, or undefined for an external plugin. */
export function dialectOf({ plugin, external }: Connection): Dialect | undefined {
  return external ? undefined : builtInPlugin(plugin)?.dialect;
}

/** Returns the connection's external plugin, or undefined for a built-in one. */
export function pluginOfConnection({ plugin, external }: Connection): PluginId | undefined {
  return external && { kind: 'database', name: plugin, version: external.version };
}

/** Yields the external plugin of each connection, or undefined for a built-in one. */
export async function* pluginsIn(view: ReadTx): AsyncGenerator<PluginId | undefined> {
  for (const name of await view.list(CONNECTIONS)) {
    const connection = await getConnection(view, name);
    yield connection && pluginOfConnection(connection);
  }
}

export function usernameTemplateOf({ plugin, details }: Connection): string {
  return details.username_template || (builtInPlugin(plugin)?.usernameTemplate ?? '');
}

/** Hides a password before the host, and one that is a parameter. */
export function redacted(url: string): string {
  const hide = (all: string, before: string, password: string) =>
    /^'?\{\{password\}\}'?$/.test(withTidyPlaceholders(password)) ? all : `${before}xxxxx`;
  // Version 0.1.0 stored ambiguous URLs, whose password may reach to the last "@".
  const inUrl = isAmbiguousUrl(url) ? /^(\w+:\/\/[^:[]*:)(.+)(?=@)/ : /^(\w+:\/\/[^:/[]*:)([^/]+)(?=@)/;
  const login = url.includes('://') ? inUrl : /^([^:=]*:)(.+)(?=@)/;
  return url.replace(login, hide).replace(/(password\s*=\s*)('(?:[^'\\]|\\.)*'|[^\s&]+)/g, hide);
}
