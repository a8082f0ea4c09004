/**
 * Exports a connection of the database secrets engine, with its root password, to Vault or OpenBao (the target). An intent is the
 * target's write-ahead entry for an unfinished rotation.
 */
import { CONNECTION_DETAILS } from '@holdfast/api/endpoints/database';
import {
  CONNECTION_FIELDS,
  type Connection,
  dialectOf,
  pluginOfConnection,
} from '../../../backends/engines/database/connection.ts';
import { settingsOf } from '../../../backends/engines/database/external/settings.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, omitted, sameNames } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { ROTATION_FIELDS, reportRootSchedule } from '../auth/rotation-fields-export.ts';
import { mustRunOnTarget } from '../system/plugins-export.ts';
import { passwordOf, putIntent, UNFINISHED } from './accounts/passwords-export.ts';
import { ADDRESS_CHANGES, type Changes } from './database-address-export.ts';
import { sqlFor } from './database-role-export.ts';

/** Settings that Holdfast ignores in a built-in connection. The target would obey them, and reads names in any case. */
const GO_ONLY_SETTINGS = /^(?:use_private_ip|use_psc|tls_private_key|supported_credential_types)$/i;
/** A Unix socket or a file, as the addresses of the three dialects name one. */
const SERVER_FILE_OR_SOCKET =
  /^\s*\/|unix(?:\(|:|\/)|(?:\/\/|[@,])%2f|\bhost(?:addr)?\s*=\s*'?(?:[^&\s]*,)?(?:\/|%2f)|\b(?:ssl(?:root)?cert|sslkey|passfile|servicefile)\s*=(?!system\b)/i;

export async function exportConnection(item: ExportItem): Promise<void> {
  const connection = item.json<Connection>();
  const { name, details, schedule } = connection;
  const path = `config/${name}`;
  const { current, pending } = await passwordOf(item, `root/${name}`, path);
  // The target finds out which password works by logging in, and an external plugin may not test the login.
  if (pending !== undefined && connection.external) throw new Unconvertible(UNFINISHED);
  const [plugin_name, plugin_version] = await pluginOf(item, connection);
  const own: Json = { ...detailsOf(connection), password: current || undefined };
  const changes = {
    ...changesOf(item, connection, current),
    // Holdfast never uses the root user of such a connection.
    ...(details.self_managed && { username: undefined, password: undefined }),
  };
  const changed = Object.entries(changes).flatMap(([field, value]) => (value === own[field] ? [] : field));
  const connection_details: Json = { ...own, ...changes };
  const exported: Connection = {
    ...connection,
    // Without a login, the target would take the former password for valid, and discard the intent.
    verifies: connection.verifies || pending !== undefined,
    rotationStatements: sqlFor(connection, connection.rotationStatements),
  };
  const fields = fieldsOf(exported, {
    ...decisionsOf(CONNECTION_FIELDS),
    name: { omitted: 'in the key' },
    plugin: () => ({ plugin_name, plugin_version }),
    details: () => ({ connection_details }),
    ...omitted('in connection_details', 'external', 'shownDetails'),
    ...omitted('reported below', 'schedule', 'isScheduleDisabled', 'skipsImportRotation'),
    limits: { omitted: 'a copy of the TTLs of the mount' },
  });
  item.put(path, fields);
  if (pending !== undefined) {
    const login = { ConnectionName: name, UserName: connection_details['username'] };
    putIntent(item, 'rotateRootWALKey', { ...login, NewPassword: pending, OldPassword: current });
    item.report(
      'note',
      'a rotation of its root password is unfinished; the target rolls it back within a minute',
    );
  }
  reportRootSchedule(item, schedule, connection.isScheduleDisabled);
  if (connection.skipsImportRotation)
    item.report(
      'note',
      'the target lacks skip_static_role_import_rotation, and rotates each new static role at once',
    );
  item.verify(path, {
    except: [
      ...changed,
      ...Object.keys(connection.shownDetails).filter((field) => !Object.hasOwn(own, field)),
      ...ROTATION_FIELDS,
      ...['skip_static_role_import_rotation', 'plugin_name', 'plugin_version', 'running_plugin_version'],
      ...(pending === undefined ? [] : ['verify_connection']),
      ...(exported.rotationStatements === connection.rotationStatements
        ? []
        : [CONNECTION_FIELDS.rotationStatements.vault]),
      // Each product hides a password in a URL in its own way.
      ...(details.connection_url?.includes('{{password}}') ? [] : ['connection_url']),
    ],
  });
}

async function pluginOf(
  item: ExportItem,
  connection: Connection,
): Promise<readonly [name: string, version: string]> {
  const id = pluginOfConnection(connection);
  if (id !== undefined) return [id.name, await mustRunOnTarget(item, id)];
  // Only OpenBao has the second name of the Redis plugin.
  const isVaultName = item.target.product === 'vault' && dialectOf(connection)?.kind === 'redis';
  const name = isVaultName ? 'redis-database-plugin' : connection.plugin;
  if (!item.target.has('database', name))
    throw new Unconvertible(`the target has no built-in plugin ${name}`);
  return [name, ''];
}

/** Returns the connection details in the types that the client sent. */
function detailsOf(connection: Connection): Json {
  if (connection.external) return settingsOf(connection);
  const { details, shownDetails } = connection;
  const undeclared = Object.entries(shownDetails).filter(
    ([name]) => !Object.hasOwn(CONNECTION_DETAILS, name.toLowerCase()) && !GO_ONLY_SETTINGS.test(name),
  );
  const fields = fieldsOf(details, {
    ...sameNames('connection_url', 'host', 'port', 'username', 'username_template'),
    ...sameNames('password_authentication', 'self_managed', 'tls', 'insecure_tls', 'ca_cert', 'tls_ca'),
    ...sameNames(
      'tls_certificate',
      'private_key',
      'tls_certificate_key',
      'tls_server_name',
      'tls_skip_verify',
    ),
    ...sameNames('max_open_connections', 'max_idle_connections', 'disable_escaping'),
    max_connection_lifetime: (ms) => ({ max_connection_lifetime: ms && ms / 1000 }),
    auth_type: { omitted: 'Holdfast accepts only the default' },
    service_account_json: { omitted: 'Holdfast does not use it' },
  });
  const given = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => [name, typeof value === 'string' ? value : (shownDetails[name] ?? value)]);
  return Object.fromEntries([...undeclared, ...given]);
}

/**
 * Returns the address changes for the target. A connection that the target would protect less is exported without its address,
 * since its root password may have no other copy.
 */
function changesOf(item: ExportItem, connection: Connection, password: string): Changes {
  const { details } = connection;
  const kind = dialectOf(connection)?.kind;
  if (kind === undefined) return {};
  try {
    if (
      item.isConfined &&
      [details.connection_url, details.host].some((text) => SERVER_FILE_OR_SOCKET.test(text ?? ''))
    )
      throw new Unconvertible('the target would let a namespace use a Unix socket or file of the server');
    const changes = ADDRESS_CHANGES[kind]({ details, password, product: item.target.product });
    if ('connection_url' in changes && changes.connection_url !== details.connection_url)
      item.report(
        'note',
        'its connection_url is rewritten, so that the target uses the same login and TLS settings',
      );
    return changes;
  } catch (error) {
    if (!(error instanceof Unconvertible)) throw error;
    item.report(
      'loss',
      `${error.message}. It is exported with its passwords but without its address, so it creates, rotates and revokes nothing until you write the address in the target`,
    );
    return { connection_url: undefined, host: undefined };
  }
}
