/**
 * Parses the `witness` block. The types "etcd" and "postgresql" take the settings of the storage of that name, and "s3" those of
 * an S3 backup. No environment variable applies: ETCD_ADDR or PGHOST is meant for the storage, and would give each site a witness
 * of its own.
 */

import { didYouMean } from '@holdfast/api/suggest';
import { messageOf } from '@holdfast/api/values';
import { DEFAULTS, mergeSettings, type Settings, urlOf } from '@holdfast/core/backup/settings';
import { CALL_MS_MAX } from '@holdfast/core/replication/dr/witness/store';
import { hostPortText } from './address.ts';
import type { BlockReader } from './block-reader.ts';
import { parseDatabaseAddress } from './database-address.ts';
import type { PostgresqlConfig } from './database-stanza.ts';
import { type EtcdAccess, etcdAccessOf, readEtcdAccess } from './etcd-stanza.ts';
import type { Findings, Positioned } from './findings.ts';
import type { StorageConfig } from './storage-stanza.ts';

export type WitnessTable = Pick<PostgresqlConfig, 'address' | 'table' | 'createTables'>;

export type WitnessConfig = {
  /** The location shown to operators. It contains no credentials. */
  readonly location: string;
  /** The timeout of one read or swap, including any connection that it has to open. */
  readonly requestTimeoutMs: number;
} & (
  | ({ readonly type: 'etcd' } & EtcdAccess)
  | ({ readonly type: 'postgresql' } & WitnessTable)
  | { readonly type: 's3'; readonly bucket: Settings }
);

type Problem = (text: string) => void;

/**
 * The same as the default of etcd's `request_timeout`. Callers give up sooner, but a connection that opens late can be used by
 * the next call.
 */
const REQUEST_TIMEOUT_MS = 5000;

const S3_SECRETS = ['aws_access_key_id', 'aws_secret_access_key', 'aws_session_token'];

const READERS = new Map([
  ['etcd', readEtcd],
  ['postgresql', readPostgresql],
  ['s3', readS3],
]);

/** Settings of the storages and of backups that mean nothing for one small record. */
const INAPPLICABLE = [
  ...['ha_enabled', 'ha_table', 'lock_timeout', 'maintenance', 'quota_backend_bytes'],
  ...['max_parallel', 'max_idle_connections', 'max_connect_retries', 'storage_type', 'file_prefix'],
  ...['max_receive_size', 'max_send_size', 'transaction_max_parallel'],
  ...['interval', 'increment_interval', 'verify_interval', 'retain', 'local_max_space'],
];

export function readWitness(root: BlockReader): Positioned<WitnessConfig> | undefined {
  const { findings } = root;
  const [block, second] = root.blocks('witness', 1);
  if (block === undefined) return undefined;
  if (second !== undefined) findings.problem(second.place, 'only one witness block is permitted');
  const { place } = block;
  const type = (block.labels[0] ?? '').toLowerCase();
  const read = READERS.get(type);
  if (read === undefined) {
    const hint = didYouMean(type, READERS.keys());
    findings.problem(place, `the witness type must be "etcd", "postgresql" or "s3", not "${type}"${hint}`);
    return undefined;
  }
  const reader = root.inner(block.body, ` in witness "${type}"`);
  const value = read(reader, (text) => findings.problem(place, `witness "${type}": ${text}`));
  if (value?.type === 'etcd' && reader.plain('request_timeout') && value.requestTimeoutMs > CALL_MS_MAX) {
    findings.warning(
      place,
      `witness "etcd": a call fails after ${CALL_MS_MAX / 1000} s, even with a longer "request_timeout"`,
    );
  }
  for (const name of INAPPLICABLE) reader.ignored(name, 'it does not apply to a witness');
  reader.finish('refuse');
  return value && { value, place };
}

/**
 * Checks that the witness is independent of the storage. A witness on the storage's server is safe, but is lost together with
 * this cluster, when it is needed.
 */
export function checkIndependence(
  { value: witness, place }: Positioned<WitnessConfig>,
  storage: StorageConfig,
  findings: Findings,
): void {
  const shared = serversOf(witness).find((server) => serversOf(storage).includes(server));
  if (shared === undefined) return;
  const isSameTable =
    witness.type === 'postgresql' &&
    storage.type === 'postgresql' &&
    witness.address.database === storage.address.database &&
    [storage.table, storage.haTable].includes(witness.table);
  const text = `the witness at ${shared} is also the storage of this cluster, and would fail with it: put the witness at a third site`;
  if (isSameTable) findings.problem(place, text);
  else findings.warning(place, text);
}

function readEtcd(reader: BlockReader, problem: Problem): WitnessConfig | undefined {
  // `sync` is off by default, because the URLs that etcd members advertise are rarely reachable from another site.
  const stanza = readEtcdAccess(reader, { sync: false });
  if ((stanza.texts.address + stanza.texts.discovery_srv).trim() === '') {
    problem('"address" or "discovery_srv" is required');
    return undefined;
  }
  const access = etcdAccessOf(stanza, {}, problem);
  return { type: 'etcd', ...access, location: membersOf(access).join(',') + access.path };
}

function readPostgresql(reader: BlockReader, problem: Problem): WitnessConfig | undefined {
  const url = reader.secret('connection_url', 'url')?.value.trim();
  const table = reader.given('table')?.value ?? 'holdfast_witness';
  const createTables = reader.bool('skip_create_table')?.value !== true;
  if (!url) {
    problem('"connection_url" is required, such as "postgres://holdfast@db.example.com/witness"');
    return undefined;
  }
  try {
    const address = parseDatabaseAddress(url, { PGAPPNAME: 'holdfast witness' });
    // By default the database has the name of the user.
    const database = address.database === address.user ? [] : [address.database];
    const location = [address.hosts.map(hostPortText).join(','), ...database, table].join('/');
    return {
      type: 'postgresql',
      address,
      table,
      createTables,
      location,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
    };
  } catch (error) {
    problem(`"connection_url" cannot be used: ${messageOf(error)}`);
    return undefined;
  }
}

function readS3(reader: BlockReader, problem: Problem): WitnessConfig | undefined {
  const given = Object.entries(DEFAULTS)
    .filter(([name]) => name.startsWith('aws_') || name === 'path_prefix')
    .map(([name, unset]) => [
      name,
      (S3_SECRETS.includes(name)
        ? reader.secret(name)
        : typeof unset === 'string'
          ? reader.string(name)
          : reader.bool(name)
      )?.value,
    ]);
  try {
    const bucket = mergeSettings({ ...DEFAULTS, storage_type: 'aws-s3' }, Object.fromEntries(given));
    const location = urlOf(bucket) + (bucket.aws_s3_endpoint && ` (${bucket.aws_s3_endpoint})`);
    return { type: 's3', bucket, location, requestTimeoutMs: REQUEST_TIMEOUT_MS };
  } catch (error) {
    problem(messageOf(error));
    return undefined;
  }
}

function serversOf(config: WitnessConfig | StorageConfig): readonly string[] {
  if (config.type === 'postgresql') return config.address.hosts.map(hostPortText);
  return config.type === 'etcd' ? membersOf(config) : [];
}

function membersOf({ members }: EtcdAccess): readonly string[] {
  if (members.kind === 'srv')
    return [members.name === '' ? members.domain : `${members.name}.${members.domain}`];
  return members.addresses.map((address) => (address.kind === 'unix' ? address.path : hostPortText(address)));
}
