/** The fields of a connection to an external plugin. Only the plugin knows their meaning, so they keep the client's types. */
import type { Env } from '../../../../base/env.ts';
import { Refusal } from '../../../../base/refusal.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { templateWarnings } from '../../../accounts/names/mark.ts';
import { type Connection, redacted } from '../connection.ts';
import type { Login } from '../dialects/dialect.ts';

/** Plugins read field names in any letter case. */
const SECRET =
  /(?:^|_)(?:password|passphrase|secret|token|(?:private|secret|secret_access|api|certificate)_?key|service_account_json|pem_bundle|pem_json)$/i;
const ADDRESS =
  /(?:^|_)(?:ur[il]|dsn|host|hostname|port|addr|address|endpoint|server|account|project_id)s?$/i;
const PROTECTION = /tls|ssl|insecure|verify|(?:^|_)ca(?:_|$)|base64pem/i;

/** Returns all of the connection's fields except the root password. */
export function settingsOf({ details, shownDetails, external }: Connection): Json {
  const { connection_url, private_key, tls_certificate_key, service_account_json } = details;
  const declared = Object.entries({ connection_url, private_key, tls_certificate_key, service_account_json });
  return {
    ...external?.secrets,
    ...shownDetails,
    ...Object.fromEntries(declared.filter(([, value]) => value !== undefined)),
  };
}

/**
 * Converts `connection` to one that this version of an external plugin serves. It adds the fields `more`, and separates the
 * secret fields from those that reads show.
 */
export function asExternal(connection: Connection, version: string, more: Json = {}): Connection {
  const { password: _apart, ...all } = {
    ...connection.external?.secrets,
    ...connection.shownDetails,
    ...more,
  };
  const fields = Object.entries(all);
  const secrets = fields.filter(([name]) => SECRET.test(name) && !Object.hasOwn(connection.details, name));
  return {
    ...connection,
    shownDetails: Object.fromEntries(fields.filter(([name]) => !SECRET.test(name))),
    external: { version, secrets: Object.fromEntries(secrets) },
  };
}

/**
 * Whether the engine, rather than the plugin, chooses user names. The engine renders a `username_template` itself, so that a
 * lease has the name before the user exists. Without one the plugin chooses, because only it knows which names its database
 * accepts.
 */
export function choosesNames(env: Env, { external, details }: Connection): boolean {
  if (external === undefined) return true;
  if (!details.username_template) return false;
  try {
    templateWarnings(env, details.username_template);
    return true;
  } catch (error) {
    // The plugin has all of Go's template language.
    if (error instanceof Refusal) return false;
    throw error;
  }
}

/** Returns the configuration that initializes the plugin. A self-managed connection gets its login with each change. */
export function configOf(env: Env, connection: Connection, { name, password }: Login): Json {
  return {
    ...settingsOf(connection),
    ...(!connection.details.self_managed && {
      ...(name && { username: name }),
      ...(password && { password }),
    }),
    ...(choosesNames(env, connection) && { username_template: '{{.DisplayName}}' }),
  };
}

/** Returns the connection's secrets, longest first, because one may contain another. */
export function secretsOf(connection: Connection): readonly string[] {
  return Object.entries(settingsOf(connection))
    .flatMap(([name, value]) =>
      typeof value === 'string' && (SECRET.test(name) || (ADDRESS.test(name) && redacted(value) !== value))
        ? [value]
        : [],
    )
    .sort((a, b) => b.length - a.length);
}

/** Returns the secret fields with which the plugin may log in. The key of a client certificate never reaches the server. */
export function credentialsOf(connection: Connection): readonly (readonly [name: string, value: unknown])[] {
  return Object.entries(settingsOf(connection)).filter(
    ([name, value]) => Boolean(value) && SECRET.test(name) && name !== 'tls_certificate_key',
  );
}

/** The fields that seem to name the server, without passwords. */
export function addressOf(connection: Connection): string {
  return [connection.plugin, ...fieldsLike(ADDRESS, connection)].join(' ');
}

/** Returns the fields that seem to be TLS settings. */
export function protectionOf(connection: Connection): readonly string[] {
  return fieldsLike(PROTECTION, connection);
}

function fieldsLike(pattern: RegExp, { shownDetails }: Connection): readonly string[] {
  return Object.entries(shownDetails)
    .filter(([name, value]) => pattern.test(name) && value !== '')
    .map(([name, value]) => `${name}=${typeof value === 'string' ? redacted(value) : JSON.stringify(value)}`)
    .sort();
}
