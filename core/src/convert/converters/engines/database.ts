/**
 * Converts a database secrets mount from Vault or OpenBao. Statements are not checked: one with a placeholder that Holdfast
 * cannot fill fails when it runs. An intent is Vault's write-ahead entry for an unfinished rotation, and a closed item is one
 * that could not be converted and is kept in a disabled form. `item.keepWith` stores an entry with the closed item at a path, and
 * returns false if there is none.
 */

import type { Field } from '@holdfast/api';
import { CONNECTION_DETAILS } from '@holdfast/api/endpoints/database';
import { detailsInUse } from '@holdfast/api/import-database';
import type { Task } from '../../../backends/accounts/agenda.ts';
import { getPassword, putPassword } from '../../../backends/accounts/password.ts';
import { cronDate } from '../../../backends/accounts/schedule.ts';
import { ensureSeed, SOURCE_EPOCH } from '../../../backends/accounts/seed.ts';
import {
  CONNECTION_FIELDS,
  type Connection,
  dialectOf,
  getConnection,
  needConnection,
  putConnection,
} from '../../../backends/engines/database/connection.ts';
import { type Credential, changedCredential } from '../../../backends/engines/database/credential.ts';
import { asExternal } from '../../../backends/engines/database/external/settings.ts';
import { builtInPlugin } from '../../../backends/engines/database/plugins.ts';
import {
  accountOf,
  checkStaticCredential,
  getRole,
  getStaticRole,
  ROLE_FIELDS,
  ROLES,
  type Role,
  STATIC_ROLE_FIELDS,
  STATIC_ROLES,
  type StaticRole,
} from '../../../backends/engines/database/role.ts';
import { targetDigest } from '../../../backends/engines/database/session.ts';
import type { User } from '../../../backends/engines/database/user.ts';
import { EMPTY, fromBase64, text } from '../../../base/bytes.ts';
import { isPluginName, resolvePlugin, WAS_BUILT_IN } from '../../../model/mounts/external-plugins.ts';
import { fieldValue } from '../../../requests/kernel/validation/fields.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Converter, Item, Section, SourceLease } from '../../contract/converter.ts';
import { entryOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';
import { rotationFields } from '../auth/rotation-fields.ts';
import { externalVersion } from '../system/plugins.ts';
import { type Intent, intentSection } from './accounts/intents.ts';
import { convertStaticIntent, keepPending, rotationOf } from './accounts/passwords.ts';
import { adoptUser, leaseLimitsOf, leaveUser } from './accounts/users.ts';
import { storedAt } from './entries.ts';

const DETAILS: Readonly<Record<string, Field>> = CONNECTION_DETAILS;

/** The credential types, indexed by their stored numbers. */
export const CREDENTIAL_TYPES: readonly string[] = ['password', 'rsa_private_key', 'client_certificate'];

export const databaseConverter: Converter = {
  sections: () => [
    { entries: 'config/', path: 'config/', convert: convertConnection },
    roleSection('role/', 'roles/', convertRole),
    roleSection('static-role/', 'static-roles/', convertStaticRole),
    intentSection({
      rotateRootWALKey: convertRootIntent,
      staticRotationKey: convertRotationIntent,
    }),
  ],
  lease: convertLease,
};

async function convertConnection(item: Item): Promise<void> {
  const path = `config/${item.name}`;
  const stored = item.stored().ignore('running_plugin_version');
  const plugin = stored.text('plugin_name');
  if (!isPluginName(plugin))
    throw new Unconvertible(`Holdfast does not accept the name of the plugin ${plugin}`);
  const id = { kind: 'database', name: plugin } as const;
  const external = await externalVersion(item.rootSource, id, stored);
  if (external === undefined && builtInPlugin(plugin)) return convertBuiltIn(item, stored, plugin);
  const wanted = { ...id, version: external ?? WAS_BUILT_IN };
  // A database plugin stores nothing, so the built-in one with its name can take over.
  const isReplaced =
    builtInPlugin(plugin) &&
    (await resolvePlugin(item.tx, wanted)) === undefined &&
    (await item.failureOf(() => convertBuiltIn(item, stored, plugin))) === undefined;
  if (isReplaced)
    return item.note(
      path,
      'its external plugin is not installed, so it uses the built-in one with that name',
    );
  await convertExternal(item, stored, wanted.version);
  await item.needPlugin(path, wanted);
}

async function convertBuiltIn(item: Item, stored: Stored, plugin: string): Promise<void> {
  const { view, name } = item;
  const details = stored.object('connection_details').rest();
  await item.write(`config/${name}`, {
    ...Object.fromEntries(
      detailsInUse(plugin, Object.entries(details), (note) => item.note(`config/${name}`, note)),
    ),
    ...rotationFields(stored),
    plugin_name: plugin,
    plugin_version: WAS_BUILT_IN,
    verify_connection: false,
  });
  const written = await needConnection(view, name);
  const shown = Object.entries(details)
    .filter(([field]) => !DETAILS[field]?.sensitive)
    .map(([field, value]) => [field, (DETAILS[field]?.public && written.shownDetails[field]) || value]);
  putConnection(view, {
    ...written,
    shownDetails: Object.fromEntries(shown),
    ...entryOf(CONNECTION_FIELDS, stored),
    schedule: written.schedule,
  });
}

/**
 * Stores the connection of an external plugin directly. The write handler would need the plugin, which may be registered only
 * after the migration.
 */
async function convertExternal(item: Item, stored: Stored, version: string): Promise<void> {
  const { view, name, env, config } = item;
  const fields = stored.object('connection_details').rest();
  const { password = '', ...details } = Object.fromEntries(
    Object.entries(DETAILS)
      .filter(([field]) => (fields[field] ?? null) !== null)
      .map(([field, declared]) => [field, fieldValue(field, declared, fields[field])]),
  );
  const [cron, now] = [stored.text('rotation_schedule'), env.clock.now()];
  if (cron !== '') await cronDate(env, cron, now);
  const connection: Connection = {
    name,
    plugin: stored.text('plugin_name'),
    details,
    shownDetails: fields,
    ...entryOf(CONNECTION_FIELDS, stored),
    schedule: {
      periodMs: stored.ms('rotation_period'),
      cron,
      windowMs: stored.ms('rotation_window'),
      since: now,
    },
    limits: { defaultTtlMs: config.defaultLeaseTtlMs, maxTtlMs: config.maxLeaseTtlMs },
  };
  await item.useFeature('plugins');
  await ensureSeed(view, env.entropy);
  putConnection(view, asExternal(connection, version));
  putPassword(view, `root/${name}`, {
    current: String(password),
    salt: '',
    time: now,
    isRotated: false,
    epoch: SOURCE_EPOCH,
  });
}

function keyIn(stored: Stored, field: string): string {
  return text(fromBase64(stored.text(field)) ?? EMPTY);
}

/** Builds a section of roles. A role whose connection was deleted is converted, but one whose connection is excluded is left out. */
function roleSection(entries: string, path: string, convert: (item: Item) => Promise<void>): Section {
  return {
    entries,
    async convert(item) {
      const connection = new Stored(jsonOf(item.value)).text('db_name');
      if (await item.keepWith(`config/${connection}`)) return;
      if (await isLeftOut(item, connection))
        item.note(`config/${connection}`, 'it is not converted, and neither are its roles');
      else await item.part(path + item.name, () => convert(item));
    },
  };
}

async function isLeftOut({ view, source }: Item, connection: string): Promise<boolean> {
  return (
    (await getConnection(view, connection)) === undefined &&
    (await source.get(`config/${connection}`)) !== undefined
  );
}

async function convertRole(item: Item): Promise<void> {
  const stored = item.stored().ignore('name');
  // The first versions misspelled two names.
  const isFirstFormat = stored.has('statments');
  const statements = stored.object(isFirstFormat ? 'statments' : 'statements');
  const credential = credentialOf(item, stored);
  const own = entryOf(ROLE_FIELDS, stored, {
    creation: statementsOf(
      statements,
      'creation',
      isFirstFormat ? 'creation_statments' : 'creation_statements',
    ),
    revocation: statementsOf(statements, 'revocation', 'revocation_statements').filter(Boolean),
    renewal: statementsOf(statements, 'renewal', 'renew_statements'),
    rollback: statementsOf(statements, 'rollback', 'rollback_statements'),
  });
  putJson(item.view, ROLES + item.name, { name: item.name, ...own, credential } satisfies Role);
}

/** Reads a list of statements. It takes precedence over the single string that older versions stored. */
function statementsOf(statements: Stored, name: string, formerName: string): readonly string[] {
  const [list, former] = [statements.texts(name), statements.text(formerName)];
  return list.length > 0 || former === '' ? list : [former];
}

function credentialOf({ env }: Item, stored: Stored): Credential {
  const config = stored.object('credential_config');
  const given = new Stored(stored.raw('credential_config') ?? {}).rest();
  const credential = changedCredential(
    env,
    {
      credential_type: CREDENTIAL_TYPES[stored.number('credential_type')] ?? 'unknown',
      credential_config: Object.fromEntries(
        Object.entries(given).map(([name, value]) => [name, String(value)]),
      ),
    },
    undefined,
  );
  // An Ed25519 key has no size.
  config.ignore('key_bits', ...Object.keys(credential.config));
  return credential;
}

async function convertStaticRole(item: Item): Promise<void> {
  const { view, name } = item;
  const stored = item.stored().ignore('name');
  const account = stored.object('static_account');
  const { schedule, password } = await rotationOf(item, account);
  const credential = credentialOf(item, stored);
  const { connection, username, statements, skipsImportRotation } = entryOf(STATIC_ROLE_FIELDS, stored, {
    username: account.text('username'),
    statements: stored.object('statements').texts('rotation'),
  });
  const role: StaticRole = {
    name,
    connection,
    credential,
    username,
    statements,
    schedule,
    skipsImportRotation,
  };
  checkStaticCredential(role, await getConnection(view, role.connection));
  const first = account.text('self_managed_password');
  putJson(view, STATIC_ROLES + name, role);
  const key = keyIn(account, 'private_key');
  const isKey = key !== '' && (role.credential.type === 'rsa_private_key' || password.current === '');
  putPassword(view, `static/${name}`, {
    ...password,
    current: isKey ? key : password.current || first,
    isRotated: isKey || password.isRotated,
  });

  // Holdfast has one password for a root user with a static role. Vault has two, and the database takes one of them.
  const root = `root/${role.connection}` as const;
  if ((await ownerOf(item, name)) !== root) return;
  const pending = (await getPassword(view, root))?.current ?? '';
  const current = password.current || pending;
  putPassword(view, root, { ...password, current, ...(pending !== current && { pending }) });
}

/**
 * Returns the key under which a static role's password is stored: that of the connection if its user is the root user, and
 * otherwise its own.
 */
async function ownerOf({ view }: Item, name: string): Promise<Task | undefined> {
  const role = await getStaticRole(view, name);
  const connection = role && (await getConnection(view, role.connection));
  return role && (connection ? accountOf(role, connection).owner : `static/${name}`);
}

/**
 * Converts an unfinished static rotation. Its password may be the one in effect, so it is kept together with a closed role or
 * connection.
 */
async function convertRotationIntent(item: Item, { data }: Intent): Promise<void> {
  const role = data.text('role_name');
  const connection = (await storedAt(item, `static-role/${role}`))?.text('db_name') ?? '';
  if ((await item.keepWith(`config/${connection}`)) || (await item.keepWith(`static-roles/${role}`))) return;
  await convertStaticIntent(
    item,
    data,
    (name) => ownerOf(item, name),
    (intent) => keyIn(intent, 'new_private_key') || intent.text('new_password'),
  );
}

async function convertRootIntent(item: Item, { data }: Intent): Promise<void> {
  const name = data.text('ConnectionName');
  if (await item.keepWith(`config/${name}`)) return;
  const isOfUser = (await getConnection(item.view, name))?.details.username === data.text('UserName');
  if (isOfUser) await keepPending(item, `root/${name}`, (intent) => intent.text('NewPassword'));
}

async function convertLease(
  item: Item,
  { id, internal, issueTime, expireTime }: SourceLease,
): Promise<User | 'closed' | undefined> {
  const [name, roleName] = [internal.text('username'), internal.text('role')];
  const revocation = internal.texts('revocation_statements');
  const role = await getRole(item.view, roleName);
  // An old lease names only its role.
  const connectionName = internal.text('db_name') || role?.connection;
  if (connectionName === undefined) return leaveUser(item, `roles/${roleName}`);
  if (await isLeftOut(item, connectionName)) return leaveUser(item, `config/${connectionName}`);
  const connection = await getConnection(item.view, connectionName);
  const hosts = connection && role && dialectOf(connection)?.hostsIn?.(role.creation);
  return {
    ...adoptUser(item, connectionName, id),
    name,
    role: roleName,
    revocation: internal.has('db_name') ? revocation : (role?.revocation ?? []),
    maxTime: Math.max(expireTime, issueTime + leaseLimitsOf(item).maxTtlMs),
    ...(hosts && { hosts }),
    ...(connection && { target: targetDigest(item.env, connection) }),
  };
}
