/** Builds the fields of a database connection from a host, a port and a TLS choice. Pure. */
import type { Json } from '../../api/call.ts';

export type Address = Readonly<Record<'host' | 'port' | 'database' | 'tls' | 'ca', string>>;

export type DatabaseType = {
  readonly value: string;
  readonly label: string;
  readonly port: string;
  /** The proposed database name. Absent for Redis, which has no named databases. */
  readonly database?: string;
  /** What the engine's own user must be allowed. */
  readonly privileges: string;
  readonly fields: (address: Address) => Json;
};

export const TLS_CHOICES = [
  { value: 'verify', label: 'Verified TLS', text: 'Checks the certificate and the host name.' },
  { value: 'encrypt', label: 'Unverified TLS', text: 'Encrypts, but accepts any certificate.' },
  { value: 'off', label: 'No TLS', text: 'Passwords cross the network in plain text.' },
] as const;

const LOGIN = '{{username}}:{{password}}';

const POSTGRESQL: DatabaseType = {
  value: 'postgresql-database-plugin',
  label: 'PostgreSQL',
  port: '5432',
  database: 'postgres',
  privileges: 'Needs CREATEROLE, and the privileges that it grants.',
  fields: (address) => {
    const mode = { verify: 'verify-full', encrypt: 'require' }[address.tls] ?? 'disable';
    return {
      connection_url: `postgresql://${LOGIN}@${hostAndPort(address)}/${encodeURIComponent(address.database)}?sslmode=${mode}`,
      tls_ca: caOf(address),
    };
  },
};

export const DATABASE_TYPES: readonly DatabaseType[] = [
  POSTGRESQL,
  {
    value: 'mysql-database-plugin',
    label: 'MySQL or MariaDB',
    port: '3306',
    database: '',
    privileges: 'Needs CREATE USER, SELECT on mysql.user, and GRANT OPTION for what it grants.',
    fields: (address) => {
      const mode = { verify: 'true', encrypt: 'skip-verify' }[address.tls] ?? 'false';
      return {
        connection_url: `${LOGIN}@tcp(${hostAndPort(address)})/${address.database}?tls=${mode}`,
        tls_ca: caOf(address),
      };
    },
  },
  {
    value: 'redis-database-plugin',
    label: 'Redis or Valkey',
    port: '6379',
    privileges: 'Needs the ACL rule +acl.',
    fields: (address) => ({
      host: address.host,
      port: Number(address.port),
      tls: address.tls !== 'off',
      insecure_tls: address.tls === 'encrypt',
      ca_cert: caOf(address),
    }),
  },
];

export function databaseType(plugin: string | undefined): DatabaseType {
  return DATABASE_TYPES.find(({ value }) => value === plugin) ?? POSTGRESQL;
}

/** Traffic to these hosts stays on the machine. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|127(?:\.\d+){3}|::1)$/i.test(host);
}

export function checkHost(host: string): string | undefined {
  if (host === '') return 'This field is required.';
  return /^[\w.-]+$|^(?:[\da-f]*:){2,}[\da-f.]*$/i.test(host)
    ? undefined
    : 'Enter a host name or an IP address, without a scheme or a port.';
}

function hostAndPort({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Returns the CA certificate only for verified TLS, because sending one turns verification on. */
function caOf({ tls, ca }: Address): string {
  return tls === 'verify' ? ca : '';
}
