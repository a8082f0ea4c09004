/** The settings of `storage "postgresql"`. */

import { messageOf } from '@holdfast/api/values';
import type { Environment } from './assemble.ts';
import type { BlockReader } from './block-reader.ts';
import { type DatabaseAddress, parseDatabaseAddress } from './database-address.ts';
import type { Findings, Positioned, SourcePosition } from './findings.ts';

export type PostgresqlConfig = {
  readonly kind: 'postgresql';
  readonly type: 'postgresql';
  readonly address: DatabaseAddress;
  readonly table: string;
  /** The table in which the nodes of an HA cluster register. Undefined without `ha_enabled`. */
  readonly haTable: string | undefined;
  readonly createTables: boolean;
  /** The maximum number of read connections. */
  readonly connections: number;
  /** How often startup retries while the database is unavailable. 0 means forever. */
  readonly connectRetriesMax: number;
};

/** The parsed PostgreSQL stanza; the address may still come from the environment. */
export type DatabaseStanza = Omit<PostgresqlConfig, 'address'> & {
  readonly connectionUrl: Positioned<string> | undefined;
};

/** Vault's default of `max_parallel`. */
const PARALLEL = 128;

/** Reads the settings of a `storage "postgresql"` stanza, which are Vault's and OpenBao's. */
export function readDatabase(reader: BlockReader): DatabaseStanza {
  const parallel = reader.int('max_parallel', 1)?.value;
  const idle = reader.int('max_idle_connections', 0)?.value;
  const haEnabled = reader.bool('ha_enabled')?.value === true;
  const haTable = reader.string('ha_table')?.value || 'vault_ha_locks';
  reader.ignored('transaction_max_parallel', 'commits share one connection');
  return {
    kind: 'postgresql',
    type: 'postgresql',
    connectionUrl: reader.secret('connection_url', 'url'),
    table: reader.string('table')?.value || 'vault_kv_store',
    haTable: haEnabled ? haTable : undefined,
    createTables: reader.bool('skip_create_table')?.value !== true,
    connections: Math.max(1, Math.min(parallel ?? PARALLEL, idle ?? PARALLEL)),
    connectRetriesMax: reader.int('max_connect_retries', 0)?.value ?? 0,
  };
}

/** Adds the address, with a session name that identifies the table. PostgreSQL truncates names after 63 bytes. */
export function withAddress(
  storage: Omit<PostgresqlConfig, 'address'>,
  address: DatabaseAddress,
): PostgresqlConfig {
  const applicationName = address.applicationName ?? `holdfast ${storage.table}`.slice(0, 60);
  return { ...storage, address: { ...address, applicationName } };
}

/** Resolves the database's configuration. As in Vault, the environment overrides the file's address. */
export function databaseOf(
  stanza: { readonly place: SourcePosition; readonly database: DatabaseStanza },
  environment: Environment,
  findings: Findings,
): PostgresqlConfig | undefined {
  const { connectionUrl, ...database } = stanza.database;
  const variable = environment['VAULT_PG_CONNECTION_URL'] || undefined;
  const text = variable ?? connectionUrl?.value ?? '';
  if (text === '' && !environment['PGHOST']) {
    findings.problem(
      stanza.place,
      'storage "postgresql" needs "connection_url", such as "postgres://vault@db.example.com/vault"',
    );
    return undefined;
  }
  try {
    return withAddress(database, parseDatabaseAddress(text, environment));
  } catch (error) {
    const what = variable === undefined ? '"connection_url"' : 'VAULT_PG_CONNECTION_URL';
    const place = variable === undefined ? (connectionUrl?.place ?? stanza.place) : undefined;
    findings.problem(place, `${what} cannot be used: ${messageOf(error)}`);
    return undefined;
  }
}
