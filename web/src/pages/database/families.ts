/**
 * Describes how the forms differ between families of database plugins: PostgreSQL, MySQL, Redis and external plugins. `address`,
 * `tls` and `more` name the connection fields in each section of the form, and `url` is an example. Pure.
 */
import { DATABASE_PLUGINS } from '@holdfast/api/endpoints/database';

type Family = {
  readonly address: readonly string[];
  readonly tls: readonly string[];
  readonly more: readonly string[];
  readonly url: string;
  /** Returns the proposed creation statements. `database` is '' when the connection names none. */
  readonly creation: (database: string, mayWrite?: boolean) => string;
};

const WRITING = 'SELECT, INSERT, UPDATE, DELETE';

const POSTGRESQL: Family = {
  address: ['connection_url'],
  tls: ['tls_ca', 'tls_certificate', 'private_key'],
  more: ['password_authentication'],
  url: 'postgresql://{{username}}:{{password}}@db.example.com:5432/shop',
  creation: (_, mayWrite) =>
    [
      `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';`,
      `GRANT ${mayWrite ? WRITING : 'SELECT'} ON ALL TABLES IN SCHEMA public TO "{{name}}";`,
      ...(mayWrite ? ['GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO "{{name}}";'] : []),
    ].join('\n'),
};

/** In a grant, `_` and `%` are wildcards even between backticks. */
function grantPattern(database: string): string {
  return database.replace(/[_%\\]/g, '\\$&').replaceAll('`', '``');
}

const MYSQL: Family = {
  address: ['connection_url'],
  tls: ['tls_ca', 'tls_certificate_key', 'tls_server_name', 'tls_skip_verify'],
  more: [],
  url: '{{username}}:{{password}}@tcp(db.example.com:3306)/shop',
  creation: (database, mayWrite) =>
    [
      `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}';`,
      // No grant without a database: `*.*` would include the password hashes in mysql.user.
      ...(database === ''
        ? []
        : [`GRANT ${mayWrite ? WRITING : 'SELECT'} ON \`${grantPattern(database)}\`.* TO '{{name}}'@'%';`]),
    ].join('\n'),
};

const REDIS: Family = {
  address: ['host', 'port'],
  tls: ['tls', 'insecure_tls', 'ca_cert'],
  more: [],
  url: '',
  creation: (_, mayWrite) => (mayWrite ? '["~*", "+@read", "+@write", "-@dangerous"]' : '["~*", "+@read"]'),
};

const EXTERNAL: Family = {
  address: ['plugin_version', 'connection_url', 'plugin_fields'],
  tls: [],
  more: [],
  url: '',
  creation: () => '',
};

/** Whether `plugin` names a database plugin that is not built in. */
export function isExternal(plugin: unknown): boolean {
  return typeof plugin === 'string' && plugin !== '' && !DATABASE_PLUGINS.some((name) => name === plugin);
}

export function familyOf(plugin: unknown): Family {
  if (isExternal(plugin)) return EXTERNAL;
  if (/^(?:redis|valkey)/.test(String(plugin))) return REDIS;
  return String(plugin).startsWith('mysql') ? MYSQL : POSTGRESQL;
}
