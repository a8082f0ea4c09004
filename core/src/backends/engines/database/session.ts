/** A session with the database of a connection, under a given login. Passwords are redacted from its errors. */

import { assert } from '../../../base/assert.ts';
import { toBase64, utf8 } from '../../../base/bytes.ts';
import { DatabaseFailure, type DatabaseTarget, failedAs } from '../../../base/databases.ts';
import type { Env } from '../../../base/env.ts';
import { withRetries } from '../../../base/outage.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { failure } from '../../accounts/failure.ts';
import { type Connection, type Details, dialectOf, pluginOfConnection } from './connection.ts';
import type { Dialect, Login } from './dialects/dialect.ts';
import { withTidyPlaceholders } from './dialects/statements.ts';
import { inFreshInstance, inKeptInstance, spellingsOf } from './external/session.ts';
import { addressOf, secretsOf } from './external/settings.ts';
import { usersOfDialect, type Work } from './users.ts';

export type SessionOptions = {
  /** Opens a new session, which verifies the password. */
  readonly isFresh?: boolean;
  /** Does not queue behind the statements for dynamic users. */
  readonly isAside?: boolean;
  /** A password in the statements, to redact from errors. */
  readonly secret?: string;
};

const LIFETIME_MS = 3_600_000;
const ERROR_LENGTH_MAX = 1000;
/** The retries of a login. They take 2 to 3 s. */
const RETRIES_MAX = 3;

/**
 * Transient errors: too many sessions, a server that is starting or stopping, statement and lock timeouts, and a dropped
 * connection.
 */
const TRANSIENT = [
  /SQLSTATE (?:53|55P03|57014|57P0[1-3])|no more connections allowed/,
  /\bError (?:1040|1053|1203|1205|1213|1226|1317|1927|1969|3024):/,
  /\b(?:LOADING|BUSY|MASTERDOWN|TRYAGAIN) |max number of clients/,
  /ECONNRESET|EPIPE|Connection (?:terminated unexpectedly|lost|is closed)|socket disconnected/,
];

/** Whether the database was too busy, so that its error says nothing about a login or a statement. */
export function isTransient(error: unknown): boolean {
  return failedAs(error, 'unreached', 'refused') && TRANSIENT.some((pattern) => pattern.test(error.message));
}

/** Runs `work` with the user operations of a session under `login`, through the connection's external plugin or built-in dialect. */
export function inSession<T>(
  external: ExternalContext,
  connection: Connection,
  login: Login,
  options: SessionOptions,
  work: Work<T>,
): Promise<T> {
  const plugin = pluginOfConnection(connection);
  const done = plugin
    ? (options.isFresh ? inFreshInstance : inKeptInstance)(external, { plugin, connection, login }, work)
    : inDialect(external, connection, login, options, work);
  return done.catch(hidingSecrets(connection, login.password, options.secret ?? ''));
}

/** Returns a `catch` handler that redacts secrets from the error, and rethrows it. */
export function hidingSecrets(
  connection: Connection,
  ...passwords: readonly string[]
): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof DatabaseFailure)) throw error;
    const message = [...(connection.external ? secretsOf(connection) : []), ...passwords]
      .flatMap(spellingsOf)
      .reduce((text, secret) => text.replaceAll(secret, '[password]'), error.message);
    throw new DatabaseFailure(error.kind, message.slice(0, ERROR_LENGTH_MAX));
  };
}

async function inDialect<T>(
  external: ExternalContext,
  connection: Connection,
  login: Login,
  options: SessionOptions,
  work: Work<T>,
): Promise<T> {
  const { env, signal, queueKey } = external;
  const { databases } = external.outside;
  if (databases === undefined)
    throw new DatabaseFailure('unreached', 'this isolated copy of the cluster cannot connect to databases');
  const dialect = dialectOf(connection);
  assert(dialect !== undefined, 'a connection has a built-in or an external plugin');
  const lane = `${queueKey}${connection.name}${options.isAside ? '/aside' : ''}`;
  const hashesPasswords = connection.details.password_authentication === 'scram-sha-256';
  let hasBegun = false;
  const attempt = () =>
    databases.session(lane, targetOf(dialect, connection, login, options), signal, (query) => {
      hasBegun = true;
      return work(usersOfDialect(dialect, { query, env, hashesPasswords }));
    });
  return withRetries(external, RETRIES_MAX, (error) => !hasBegun && isTransient(error), attempt);
}

/** Tests a login. Rejects with the reason if the database refuses the user. */
export function logIn(external: ExternalContext, connection: Connection, login: Login): Promise<void> {
  return inSession(external, connection, login, { isFresh: true, isAside: true }, async () => undefined);
}

/** Returns a `catch` handler that converts a database failure to a Refusal. */
export function refuseWith(what: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof DatabaseFailure ? failure(`${what}: ${error.message}`) : error;
  };
}

/** A `catch` handler that ignores the database's refusal of a statement, for which the root user may lack the privilege. */
export function unlessRefused(error: unknown): undefined {
  if (!failedAs(error, 'refused')) throw error;
  if (isTransient(error)) throw new DatabaseFailure('lost', error.message);
}

/** Returns a digest of the connection's server, user and TLS settings. Leases store it. */
export function targetDigest({ crypto }: Env, connection: Connection): string {
  const dialect = dialectOf(connection);
  if (dialect === undefined) return toBase64(crypto.sha256(utf8(addressOf(connection))));
  const login = { name: connection.details.username ?? '', password: '' };
  const { kind, url, username, tls } = targetOf(dialect, connection, login, {});
  return toBase64(crypto.sha256(utf8(JSON.stringify([kind, url, username, tls]))));
}

function targetOf(
  { kind }: Dialect,
  { details }: Connection,
  login: Login,
  { isFresh }: SessionOptions,
): DatabaseTarget {
  const isKept = !isFresh && (details.max_idle_connections ?? 0) >= 0;
  return {
    kind,
    url: withTidyPlaceholders(details.connection_url || redisUrl(details)),
    username: login.name,
    password: login.password,
    overridesUrl: login.name !== (details.username ?? ''),
    tls: {
      isRequired: details.tls === true,
      ca: details.tls_ca || details.ca_cert || '',
      certificate: details.tls_certificate || details.tls_certificate_key || '',
      key: details.private_key || details.tls_certificate_key || '',
      serverName: details.tls_server_name ?? '',
      skipsVerify: details.tls_skip_verify === true || details.insecure_tls === true,
    },
    lifetimeMs: isKept ? Math.max(0, details.max_connection_lifetime ?? 0) || LIFETIME_MS : 0,
  };
}

function redisUrl({ host = '', port }: Details): string {
  return `redis://${/^[^[]*:/.test(host) ? `[${host}]` : host}:${port}`;
}
