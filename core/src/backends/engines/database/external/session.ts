/**
 * Manages the users of a database through an external plugin. An instance is one initialized database object inside the plugin's
 * process. Each connection keeps a long-lived one, and logins are tested in a temporary one. The protocol has no error codes, so
 * a failed login counts as a wrong password unless it reads like a network failure.
 *
 * Failures have a kind: `denied` (wrong password), `refused` (statement rejected), `unreached` (nothing was sent) or `lost`
 * (unknown outcome).
 */
import { DatabaseFailure, failedAs } from '../../../../base/databases.ts';
import type { Signal } from '../../../../base/env.ts';
import { sameJson } from '../../../../base/json.ts';
import { type DatabaseProcess, type PluginDatabase, PluginFailure } from '../../../../base/plugins.ts';
import { orAborted } from '../../../../base/scope.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { PluginUnavailable } from '../../../../model/logical/supervision.ts';
import type { PluginId } from '../../../../model/mounts/external-plugins.ts';
import { exclusively } from '../../../accounts/locks.ts';
import type { Connection } from '../connection.ts';
import type { Login } from '../dialects/dialect.ts';
import { getConnectionOfUsers } from '../kept.ts';
import type { Users, Work } from '../users.ts';
import { configOf } from './settings.ts';

export type PluginTarget = {
  readonly plugin: PluginId;
  readonly connection: Connection;
  readonly login: Login;
};

type Instance = {
  readonly database: PluginDatabase;
  initialized?: Promise<Json> | undefined;
  /** The database has refused the login since, so each call tests it first. */
  isDenied?: boolean;
};

/** Matches the network errors of Go's standard library. */
const NOT_CONNECTED = /\bdial (?:tcp|udp|unix)|connection refused|no such host|no route to host|x509: /i;
const CUT_OFF =
  /i\/o timeout|deadline exceeded|context canceled|connection reset|broken pipe|bad connection|\bEOF\b/i;
const NAME_LENGTH_MAX = 1024;

const INSTANCES = {
  openDatabase: async (child: DatabaseProcess): Promise<Instance> => ({ database: child.open() }),
  close: ({ database }: Instance, signal: Signal) => database.close(signal),
};

/** Runs `work` in the connection's long-lived plugin instance. */
export function inKeptInstance<T>(
  external: ExternalContext,
  target: PluginTarget,
  work: Work<T>,
): Promise<T> {
  const { plugin, connection, login } = target;
  const config = configOf(external.env, connection, login);
  const user = { ...INSTANCES, plugin, key: connection.name, revision: JSON.stringify(config) };
  const run = async (instance: Instance) => {
    instance.initialized ??= initialize(external, instance, config, connection.verifies).catch(
      (error: unknown) => {
        instance.initialized = undefined;
        throw error;
      },
    );
    await orAborted(instance.initialized, external.signal);
    if (instance.isDenied && connection.verifies) await tryInitialize(external, target, true);
    instance.isDenied = false;
    return work(usersOf(external, target, instance.database, () => testLogin(external, target, instance)));
  };
  return external.instance.plugins.use(user, external.signal, run).catch(unavailable);
}

/** Runs `work` in a new plugin instance, which logs in again. */
export function inFreshInstance<T>(
  external: ExternalContext,
  target: PluginTarget,
  work: Work<T>,
): Promise<T> {
  return transiently(external, target, async (instance) => {
    await initialize(external, instance, configOf(external.env, target.connection, target.login), true);
    return work(usersOf(external, target, instance.database, async () => true));
  });
}

/** Has the plugin check the connection's fields, and returns those that it wants added or changed. */
export async function tryInitialize(
  external: ExternalContext,
  target: PluginTarget,
  verifies: boolean,
): Promise<Json> {
  const { connection, login } = target;
  const config = configOf(external.env, connection, login);
  const returned = await transiently(external, target, (instance) =>
    initialize(external, instance, config, verifies),
  );
  // A copy of the password would be shown by reads, and be stale after a rotation.
  const hasPassword = (value: unknown) =>
    typeof value === 'string' && spellingsOf(login.password).some((secret) => value.includes(secret));
  return Object.fromEntries(
    Object.entries(returned).filter(([name, value]) => !sameJson(value, config[name]) && !hasPassword(value)),
  );
}

/** Returns the forms that a secret may take in an error: verbatim, in a SQL or JSON string, and in a URL. */
export function spellingsOf(secret: string): readonly string[] {
  if (secret === '') return [];
  const escaped = [
    secret.replaceAll("'", "''"),
    JSON.stringify(secret).slice(1, -1),
    encodeURIComponent(secret.toWellFormed()),
  ];
  return [...new Set([secret, ...escaped])];
}

/** Closes the instances of connections that are deleted, or now use a built-in plugin. */
export async function releaseUnused({ instance, read }: ExternalContext): Promise<void> {
  for (const name of instance.plugins.keys()) {
    if (!(await read((view) => getConnectionOfUsers(view, name)))?.external)
      void instance.plugins.release(name);
  }
}

/** Runs `work` in a temporary instance, one at a time for each connection, because each may need a process. */
function transiently<T>(
  external: ExternalContext,
  { plugin, connection }: PluginTarget,
  work: (instance: Instance) => Promise<T>,
): Promise<T> {
  const user = { ...INSTANCES, plugin, key: connection.name, isTransient: true };
  return exclusively(external, `plugin/${connection.name}`, () =>
    external.instance.plugins.use(user, external.signal, work),
  ).catch(unavailable);
}

async function initialize(
  { signal }: ExternalContext,
  { database }: Instance,
  config: Json,
  verifies: boolean,
): Promise<Json> {
  try {
    return await database.initialize(config, verifies, signal);
  } catch (error) {
    // Other calls may be waiting for this one.
    if (signal.aborted) throw new DatabaseFailure('unreached', 'the plugin did not connect in time');
    if (!(error instanceof PluginFailure)) throw error;
    const isDenial = verifies && kindOf(error) === 'refused' && !NOT_CONNECTED.test(error.message);
    throw new DatabaseFailure(isDenial ? 'denied' : 'unreached', error.message);
  }
}

/** False when the database refuses the password, which another cluster may have rotated. */
async function testLogin(
  external: ExternalContext,
  target: PluginTarget,
  instance: Instance,
): Promise<boolean> {
  instance.isDenied = await tryInitialize(external, target, true).then(
    () => false,
    (error: unknown) => failedAs(error, 'denied'),
  );
  return !instance.isDenied;
}

function usersOf(
  { signal, refuseInCopy }: ExternalContext,
  { connection, login }: PluginTarget,
  database: PluginDatabase,
  logsIn: () => Promise<boolean>,
): Users {
  const failed = async (error: unknown): Promise<never> => {
    if (!(error instanceof PluginFailure)) throw error;
    const kind = kindOf(error);
    const isDenial = kind === 'refused' && !NOT_CONNECTED.test(error.message) && !(await logsIn());
    throw new DatabaseFailure(isDenial ? 'denied' : kind, error.message);
  };
  // Report a denied login as an unknown outcome. `denied` would tell a rotation that nothing was sent, and it would forget the
  // new credential.
  const changeFailed = (error: unknown) =>
    failed(error).catch((failure: unknown) => {
      throw failedAs(failure, 'denied') ? new DatabaseFailure('lost', failure.message) : failure;
    });
  const selfManagedPassword = connection.details.self_managed ? login.password : undefined;
  const updateUser: PluginDatabase['updateUser'] = async (...call) => {
    refuseInCopy?.();
    return database.updateUser(...call);
  };
  return {
    list: async () => undefined,
    async create({ name: _predicted, password, ...user }) {
      const name = await database
        .newUser({ ...user, ...(user.credentialType === 'password' && { password }) }, signal)
        .catch(failed);
      if (name !== '' && name.length <= NAME_LENGTH_MAX) return name;
      throw new DatabaseFailure('lost', 'the plugin returned no valid username');
    },
    setPassword: (statements, { name: username, password: value }) =>
      updateUser({ username, password: { value, statements }, selfManagedPassword }, signal).catch(
        changeFailed,
      ),
    setKey: (statements, username, value) =>
      updateUser(
        { username, credentialType: 'rsa_private_key', publicKey: { value, statements } },
        signal,
      ).catch(changeFailed),
    renew: (statements, username, value) =>
      updateUser({ username, expiration: { value, statements } }, signal).catch(failed),
    async drop(statements, { name }) {
      refuseInCopy?.();
      return database.deleteUser(name, statements, signal).catch(failed);
    },
  };
}

function kindOf({ kind, message }: PluginFailure): DatabaseFailure['kind'] {
  return kind === 'unknown' || (kind === 'refused' && CUT_OFF.test(message)) ? 'lost' : kind;
}

function unavailable(error: unknown): never {
  throw error instanceof PluginUnavailable ? new DatabaseFailure('unreached', error.message) : error;
}
