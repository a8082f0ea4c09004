/** config/{name}: connections. */
import type { Field } from '@holdfast/api';
import {
  CONNECTION_DETAILS,
  DATABASE_PLUGINS,
  databaseConnection,
  databaseConnections,
} from '@holdfast/api/endpoints/database';
import { matchesAny } from '@holdfast/api/glob';
import { AMBIGUOUS_URL, isAmbiguousUrl } from '../../../base/database-url.ts';
import { DatabaseFailure } from '../../../base/databases.ts';
import { OUTAGE_STATUS } from '../../../base/outage.ts';
import { badRequest, notFound, Refusal } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { announceAddress, newAddressWarnings, tryAddress } from '../../../model/logical/new-address.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { reaching, type World } from '../../../model/logical/reach.ts';
import { NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';
import { templateWarnings } from '../../accounts/names/mark.ts';
import { getPassword, putPassword } from '../../accounts/password.ts';
import { changedSchedule, seconds } from '../../accounts/schedule.ts';
import { currentEpoch, ensureSeed } from '../../accounts/seed.ts';
import { missingPolicyWarnings } from '../../accounts/warnings.ts';
import { addressChange } from './address-change.ts';
import {
  CONNECTIONS,
  type Connection,
  dialectOf,
  getConnection,
  putConnection,
  redacted,
  retireConnection,
  usernameTemplateOf,
} from './connection.ts';
import { checkPlaceholders, PLACEHOLDERS } from './dialects/statements.ts';
import { checkEntry } from './entry.ts';
import type { PluginName } from './plugins.ts';
import { isPassing, logIn } from './session.ts';
import { sharedRootWarnings, staticRolesOf } from './shared-users.ts';

type Call = Context<typeof databaseConnection>;

const DETAILS: Readonly<Record<string, Field>> = CONNECTION_DETAILS;
const URL_LENGTH_MAX = 4096;
const NAMES_SHOWN_MAX = 20;
const PASSWORD_IN_URL =
  'Password found in connection_url, use a templated url to enable root rotation and prevent read access to password information.';

/** The connection as the request leaves it. Refusal 400 for a mistake. */
async function changed(call: Call) {
  const { view, fields, env } = call;
  const { name } = fields;
  const old = await getConnection(view, name);
  const connection: Connection = {
    name,
    plugin: pluginOf(fields.plugin_name ?? old?.plugin ?? '', fields.plugin_version ?? ''),
    ...changedDetails(call, old),
    allowedRoles: fields.allowed_roles ?? old?.allowedRoles ?? [],
    verifies: fields.verify_connection,
    passwordPolicy: fields.password_policy ?? old?.passwordPolicy ?? '',
    rotationStatements: fields.root_rotation_statements ?? old?.rotationStatements ?? [],
    schedule: await changedSchedule(call, fields, old?.schedule),
    isScheduleDisabled: fields.disable_automated_rotation ?? old?.isScheduleDisabled ?? false,
    skipsImportRotation: fields.skip_static_role_import_rotation ?? old?.skipsImportRotation ?? false,
    limits: { defaultTtlMs: call.defaultLeaseTtlMs, maxTtlMs: call.maxLeaseTtlMs },
  };
  const stored = old && (await getPassword(view, `root/${name}`));
  // Typed clients send an empty text for a field that they leave out, and a rotated password has no other copy.
  const password = fields.password || stored?.current || '';
  checkEntry(connection);
  checkDetails(connection, password);
  checkPlaceholders('root_rotation_statements', fields.root_rotation_statements, PLACEHOLDERS.rotation);
  const url = connection.details.connection_url ?? '';
  const isKept = !fields.password && password !== '';
  const warnings = [
    ...(url.includes('://') && redacted(url) !== url ? [PASSWORD_IN_URL] : []),
    ...templateWarnings(env, usernameTemplateOf(connection)),
    ...(old === undefined || fields.allowed_roles === undefined
      ? []
      : await excludedRoleWarnings(view, connection)),
    ...(await sharedRootWarnings(
      view,
      connection,
      connection.schedule.periodMs > 0 || connection.schedule.cron !== '',
    )),
    ...(await missingPolicyWarnings(call)),
  ];
  const move = await addressChange(view, old, connection, isKept);
  return {
    connection,
    password,
    isNewPassword: password !== stored?.current,
    warnings,
    isOtherUser:
      isKept && Boolean(old?.details.username) && old?.details.username !== connection.details.username,
    move,
    path: call.request.path,
  };
}

/** Applications keep the passwords of these roles, and nobody rotates them any more. */
async function excludedRoleWarnings(view: ReadTx, connection: Connection): Promise<readonly string[]> {
  const names = (await staticRolesOf(view, [connection]))
    .map(({ name }) => name)
    .filter((name) => !matchesAny(connection.allowedRoles, name));
  const shown = `${names.slice(0, NAMES_SHOWN_MAX).join(', ')}${names.length > NAMES_SHOWN_MAX ? ', ...' : ''}`;
  return names.length === 0
    ? []
    : [`These static roles can no longer use the connection, so their rotation stops: ${shown}`];
}

function pluginOf(name: string, version: string): PluginName {
  if (name === '') throw badRequest('empty plugin name');
  const plugin = DATABASE_PLUGINS.find((known) => known === name);
  if (plugin === undefined)
    throw unusable(`plugin not found in the catalog: ${name}; there are ${DATABASE_PLUGINS.join(', ')}`);
  if (version !== '' && !version.includes('+builtin'))
    throw unusable(`plugin not found in the catalog: ${name} ${version}; leave plugin_version empty`);
  return plugin;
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
  const isByHost = dialectOf(connection).kind === 'redis' && connection_url === '';
  for (const [name, value] of Object.entries(
    isByHost ? { host, port, username, password } : { connection_url },
  )) {
    if (!value) throw unusable(`${name} cannot be empty`);
  }
  if (connection_url.length > URL_LENGTH_MAX)
    throw unusable(`connection_url is longer than ${URL_LENGTH_MAX} characters`);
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

function isTried({ verifies, details }: Connection): boolean {
  return verifies && !details.self_managed;
}

async function verify(
  { connection, password, move, path }: Awaited<ReturnType<typeof changed>>,
  world: World,
): Promise<void> {
  if (isTried(connection))
    await tryAddress(world.env, path, newAddressWarnings(move), () => tryLogin(world, connection, password));
}

async function tryLogin(world: World, connection: Connection, password: string): Promise<void> {
  const { username = '' } = connection.details;
  await logIn(world, connection, { name: username, password }).catch((error: unknown) => {
    if (!(error instanceof DatabaseFailure)) throw error;
    const hint =
      error.kind === 'denied' && password !== password.trim()
        ? '; the password begins or ends with a space or a line break'
        : '';
    throw unusable(
      `error verifying connection: ${error.message}${hint}`,
      isPassing(error) ? OUTAGE_STATUS : 400,
    );
  });
}

async function store(call: Call): Promise<Response> {
  const { view, env } = call;
  const { connection, password, isNewPassword, warnings, isOtherUser, move } = await changed(call);
  const { name } = connection;
  await ensureSeed(view, env.entropy);
  putConnection(view, connection);
  if (isNewPassword) {
    putPassword(view, `root/${name}`, {
      current: password,
      salt: '',
      time: env.clock.now(),
      isRotated: false,
      epoch: currentEpoch(call),
    });
  }
  await setPlan(view, `root/${name}`, AT_ONCE);
  await setPlan(view, `search/${name}`, AT_ONCE);
  return warnedWith200(warnings, [
    ...(isOtherUser ? ['username has changed, but password is still that of the previous user.'] : []),
    ...(isTried(connection) ? newAddressWarnings(move) : announceAddress(call, move)),
  ]);
}

async function read({ view, fields }: Call): Promise<Response> {
  const connection = await getConnection(view, fields.name);
  if (connection === undefined) throw notFound();
  const { schedule, details } = connection;
  return {
    data: {
      allowed_roles: connection.allowedRoles,
      connection_details: {
        ...connection.shownDetails,
        ...(details.connection_url && { connection_url: redacted(details.connection_url) }),
      },
      disable_automated_rotation: connection.isScheduleDisabled,
      password_policy: connection.passwordPolicy,
      plugin_name: connection.plugin,
      plugin_version: '',
      root_credentials_rotate_statements: connection.rotationStatements,
      rotation_period: seconds(schedule.periodMs),
      rotation_schedule: schedule.cron,
      rotation_window: seconds(schedule.windowMs),
      skip_static_role_import_rotation: connection.skipsImportRotation,
      verify_connection: connection.verifies,
    },
  };
}

async function remove({ view, fields }: Call): Promise<Response> {
  const connection = await getConnection(view, fields.name);
  if (connection === undefined) return NO_CONTENT;
  await retireConnection(view, connection);
  return warnedWith200(await excludedRoleWarnings(view, { ...connection, allowedRoles: [] }));
}

export const configRoutes = [
  route(databaseConnections, { list: namesIn(CONNECTIONS) }),
  route(
    databaseConnection,
    { read, update: reaching({ ask: changed, reach: verify, handle: store }), delete: remove },
    async ({ view, fields }) => (await getConnection(view, fields.name)) !== undefined,
  ),
];
