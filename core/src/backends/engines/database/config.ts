/**
 * config/{name}: reads, writes and deletes database connections. A connection uses a built-in plugin or an `external` one from
 * the catalog. A write first checks that it may send the stored secrets to its address (`move`), and then tests the login.
 */

import type { Field } from '@holdfast/api';
import {
  CONNECTION_DETAILS,
  DATABASE_PLUGINS,
  databaseConnection,
  databaseConnections,
} from '@holdfast/api/endpoints/database';
import { matcherOf } from '@holdfast/api/glob';
import { howToInstall, originOf } from '@holdfast/api/known-plugins';
import { AMBIGUOUS_URL, isAmbiguousUrl } from '../../../base/database-url.ts';
import { DatabaseFailure } from '../../../base/databases.ts';
import { OUTAGE_STATUS } from '../../../base/outage.ts';
import { badRequest, notFound, Refusal } from '../../../base/refusal.ts';
import { type StepMeter, stepMeter } from '../../../base/step-meter.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import {
  admitAddress,
  announceAddress,
  newAddressWarnings,
  tryAddress,
} from '../../../model/logical/new-address.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { admitPlugins } from '../../../model/logical/plugin-admission.ts';
import { type Json, NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import {
  catalogEntry,
  resolvePlugin,
  selectPlugin,
  shownVersion,
} from '../../../model/mounts/external-plugins.ts';
import { canonicalVersion } from '../../../model/mounts/plugin-version.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';
import { templateWarnings } from '../../accounts/names/mark.ts';
import { getPassword, putPassword, unrotated } from '../../accounts/password.ts';
import { changedSchedule, isScheduled, scheduleFields } from '../../accounts/schedule.ts';
import { ensureSeed } from '../../accounts/seed.ts';
import { missingPolicyWarnings } from '../../accounts/warnings.ts';
import { addressChange } from './address-change.ts';
import {
  CONNECTION_FIELDS,
  CONNECTIONS,
  type Connection,
  dialectOf,
  getConnection,
  pluginOfConnection,
  putConnection,
  redacted,
  retireConnection,
  usernameTemplateOf,
} from './connection.ts';
import { checkPlaceholders, PLACEHOLDERS } from './dialects/statements.ts';
import { checkEntry } from './entry.ts';
import { tryInitialize } from './external/session.ts';
import { asExternal } from './external/settings.ts';
import { builtInPlugin } from './plugins.ts';
import { hidingSecrets, isTransient, logIn } from './session.ts';
import { sharedRootWarnings, staticRolesOf } from './shared-users.ts';

type Call = Context<typeof databaseConnection>;

const DETAILS: Readonly<Record<string, Field>> = CONNECTION_DETAILS;
const URL_LENGTH_MAX = 4096;
const NAMES_SHOWN_MAX = 20;
const PASSWORD_IN_URL =
  'Password found in connection_url, use a templated url to enable root rotation and prevent read access to password information.';

/**
 * Returns the connection updated by the request. `ofPlugin` are the fields that its plugin has set. Throws Refusal 400 for
 * invalid values.
 */
async function updatedConnection(call: Call, ofPlugin: Json = {}) {
  const { view, fields, env } = call;
  const { name } = fields;
  const old = await getConnection(view, name);
  const plugin = fields.plugin_name ?? old?.plugin ?? '';
  const version = await externalVersion(call, plugin, old?.plugin === plugin ? old : undefined);
  const written: Connection = {
    name,
    plugin,
    ...changedDetails(call, old),
    ...withGiven(CONNECTION_FIELDS, old, call),
    // A write that omits it tests the login, whatever the last one said.
    verifies: fields.verify_connection,
    schedule: await changedSchedule(call, fields, old?.schedule),
    limits: { defaultTtlMs: call.defaultLeaseTtlMs, maxTtlMs: call.maxLeaseTtlMs },
  };
  const connection =
    version === undefined
      ? written
      : asExternal(written, version, { ...old?.external?.secrets, ...written.shownDetails, ...ofPlugin });
  const keepsPlugin = old?.plugin === plugin && old.external?.version === version;
  const pluginWarnings = keepsPlugin ? [] : await admitPlugins(call, [pluginOfConnection(connection)]);
  const stored = old && (await getPassword(view, `root/${name}`));
  // Typed clients send an empty string for an omitted field, and a rotated password has no other copy.
  const password = fields.password || stored?.current || '';
  checkEntry(call, connection, old);
  if (!connection.external) {
    checkDetails(connection, password);
    checkPlaceholders('root_rotation_statements', fields.root_rotation_statements, PLACEHOLDERS.rotation);
  }
  const url = connection.details.connection_url ?? '';
  if (url.length > URL_LENGTH_MAX)
    throw unusable(`connection_url is longer than ${URL_LENGTH_MAX} characters`);
  const isKept = !fields.password && password !== '';
  const warnings = [
    ...(url.includes('://') && redacted(url) !== url ? [PASSWORD_IN_URL] : []),
    ...(connection.external ? [] : templateWarnings(env, usernameTemplateOf(connection))),
    ...(old === undefined || fields.allowed_roles === undefined
      ? []
      : await excludedRoleWarnings(view, connection, stepMeter(call.request.charge))),
    ...(await sharedRootWarnings(view, connection, isScheduled(connection.schedule))),
    ...(await missingPolicyWarnings(call)),
  ];
  const move = await addressChange(view, old, connection, isKept, call.request.body);
  admitAddress(call, move);
  return {
    connection,
    password,
    isNewPassword: password !== stored?.current,
    warnings,
    pluginWarnings,
    isOtherUser:
      isKept && Boolean(old?.details.username) && old?.details.username !== connection.details.username,
    move,
    path: call.request.path,
  };
}

/** Warns about static roles that the connection no longer allows: applications keep their passwords, which are no longer rotated. */
async function excludedRoleWarnings(
  view: ReadTx,
  connection: Connection,
  spend: StepMeter,
): Promise<readonly string[]> {
  const isAllowed = matcherOf(connection.allowedRoles, spend);
  const names = (await staticRolesOf(view, [connection]))
    .map(({ name }) => name)
    .filter((name) => !isAllowed(name));
  const shown = `${names.slice(0, NAMES_SHOWN_MAX).join(', ')}${names.length > NAMES_SHOWN_MAX ? ', ...' : ''}`;
  return names.length === 0
    ? []
    : [`These static roles can no longer use the connection, so their rotation stops: ${shown}`];
}

/**
 * Returns the external plugin's version, or undefined for the built-in plugin. A new connection prefers a registered plugin, as
 * in Vault. An existing one switches between the two only through its `plugin_version`.
 */
async function externalVersion(
  { tx, fields }: Call,
  name: string,
  old: Connection | undefined,
): Promise<string | undefined> {
  if (name === '') throw badRequest('empty plugin name');
  const given = fields.plugin_version ?? '';
  const isBuiltIn = builtInPlugin(name) !== undefined;
  if (isBuiltIn && given.includes('+builtin')) return undefined;
  const version = given.includes('+builtin') ? '' : (canonicalVersion(given) ?? given);
  const id = { kind: 'database', name, version } as const;
  if (old?.external && fields.plugin_version === '' && (await catalogEntry(tx, id))) return '';
  if (old && (version === '' || version === old.external?.version)) return old.external?.version;
  const entry = await selectPlugin(tx, id);
  if (entry && version !== '' && entry.version !== version)
    throw badRequest(`cannot specify plugin_version for plugin "${name}" as it is pinned (${entry.version})`);
  if (entry || (isBuiltIn && version === '')) return entry?.version;
  if (isBuiltIn)
    throw unusable(`plugin not found in the catalog: ${name} ${given}; leave plugin_version empty`);
  const remedy = originOf(id) ? `; or ${howToInstall(id)}` : '';
  throw unusable(
    `plugin not found in the catalog: ${name}${given && ` ${given}`}; there are ${DATABASE_PLUGINS.join(', ')}${remedy}`,
  );
}

function changedDetails(
  { fields, request }: Call,
  old: Connection | undefined,
): Pick<Connection, 'details' | 'shownDetails'> {
  const oldUrl = old?.details.connection_url;
  // A client may write back the URL that it read.
  const isEcho = oldUrl !== undefined && fields.connection_url === redacted(oldUrl);
  const given = Object.entries(fields).filter(
    ([name]) => Object.hasOwn(DETAILS, name) && name !== 'password',
  );
  const details = {
    ...old?.details,
    ...Object.fromEntries(given),
    ...(isEcho && { connection_url: oldUrl }),
  };
  const shown = Object.entries(request.body).filter(([name]) =>
    Object.hasOwn(DETAILS, name)
      ? !DETAILS[name]?.sensitive
      : !Object.hasOwn(databaseConnection.fields, name),
  );
  return { details, shownDetails: { ...old?.shownDetails, ...Object.fromEntries(shown) } };
}

function checkDetails(connection: Connection, password: string): void {
  const {
    connection_url = '',
    host,
    port,
    username,
    auth_type,
    password_authentication,
  } = connection.details;
  const isByHost = dialectOf(connection)?.kind === 'redis' && connection_url === '';
  for (const [name, value] of Object.entries(
    isByHost ? { host, port, username, password } : { connection_url },
  )) {
    if (!value) throw unusable(`${name} cannot be empty`);
  }
  if (isAmbiguousUrl(connection_url)) throw unusable(AMBIGUOUS_URL);
  if (/\{\{(?:username|password)\}\}/.test(`${username} ${password}`))
    throw unusable('username and/or password cannot contain the template variables');
  if (auth_type && auth_type !== 'username_password')
    throw unusable(
      `auth_type "${auth_type}" is not supported; log in with a password or a client certificate`,
    );
  if (
    password_authentication &&
    !DETAILS['password_authentication']?.choices?.includes(password_authentication)
  ) {
    throw unusable(`'${password_authentication}' is not a valid password authentication type`);
  }
}

function unusable(reason: string, status = 400): Refusal {
  return new Refusal(status, `error creating database object: ${reason}`);
}

function testsLogin({ verifies, details }: Connection): boolean {
  return verifies && !details.self_managed;
}

async function verify(
  { connection, password, move, path }: Awaited<ReturnType<typeof updatedConnection>>,
  external: ExternalContext,
): Promise<Json> {
  const plugin = pluginOfConnection(connection);
  const login = { name: connection.details.username ?? '', password };
  // A plugin validates its fields even without a login.
  const attempt = async () => {
    if (plugin)
      return tryInitialize(external, { plugin, connection, login }, connection.verifies).catch(
        hidingSecrets(connection, password),
      );
    if (testsLogin(connection)) await logIn(external, connection, login);
    return {};
  };
  const warnings = testsLogin(connection) ? newAddressWarnings(move) : [];
  return tryAddress(external.env, path, warnings, () => attempt().catch(unverified(connection, password)));
}

function unverified({ external }: Connection, password: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof DatabaseFailure)) throw error;
    const hint =
      error.kind === 'denied' && password !== password.trim()
        ? '; the password begins or ends with a space or a line break'
        : '';
    throw unusable(
      `${external ? '' : 'error verifying connection: '}${error.message}${hint}`,
      isTransient(error) ? OUTAGE_STATUS : 400,
    );
  };
}

async function store(call: Call, ofPlugin: Json): Promise<Response> {
  const { view, env } = call;
  const { connection, password, isNewPassword, warnings, pluginWarnings, isOtherUser, move } =
    await updatedConnection(call, ofPlugin);
  const { name } = connection;
  if (connection.external) await call.useFeature('plugins');
  await ensureSeed(view, env.entropy);
  putConnection(view, connection);
  if (isNewPassword) putPassword(view, `root/${name}`, unrotated(call, password));
  await setPlan(view, `root/${name}`, AT_ONCE);
  await setPlan(view, `search/${name}`, AT_ONCE);
  return warnedWith200(warnings, [
    ...pluginWarnings,
    ...(isOtherUser ? ['username has changed, but password is still that of the previous user.'] : []),
    ...(testsLogin(connection) ? newAddressWarnings(move) : announceAddress(call, move)),
  ]);
}

async function read({ tx, view, fields }: Call): Promise<Response> {
  const connection = await getConnection(view, fields.name);
  if (connection === undefined) throw notFound();
  const { schedule, details } = connection;
  const plugin = pluginOfConnection(connection);
  const running = plugin && (await resolvePlugin(tx, plugin))?.version;
  return {
    data: {
      ...shownFields(CONNECTION_FIELDS, connection),
      connection_details: {
        ...connection.shownDetails,
        ...(details.connection_url && { connection_url: redacted(details.connection_url) }),
      },
      plugin_name: connection.plugin,
      plugin_version: shownVersion(plugin?.version ?? ''),
      ...(running && { running_plugin_version: running }),
      root_credentials_rotate_statements: connection.rotationStatements,
      ...scheduleFields(schedule),
    },
  };
}

async function remove({ view, fields }: Call): Promise<Response> {
  const connection = await getConnection(view, fields.name);
  if (connection === undefined) return NO_CONTENT;
  await retireConnection(view, connection);
  return warnedWith200(await excludedRoleWarnings(view, { ...connection, allowedRoles: [] }, stepMeter()));
}

export const configRoutes = [
  route(databaseConnections, { list: namesIn(CONNECTIONS) }),
  route(
    databaseConnection,
    {
      read,
      update: withExternalCall({
        prepare: (call: Call) => updatedConnection(call),
        call: verify,
        handle: store,
      }),
      delete: remove,
    },
    async ({ view, fields }) => (await getConnection(view, fields.name)) !== undefined,
  ),
];
