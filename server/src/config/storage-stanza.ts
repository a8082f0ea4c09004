/** The `storage` stanza (older name `backend`). */

import { didYouMean } from '@holdfast/api/suggest';
import type { Block } from '@holdfast/core/base/hcl/blocks';
import { ENTRY_BYTES_CONFIGURED_MAX } from '@holdfast/core/base/limits';
import type { BlockReader } from './block-reader.ts';
import { type DatabaseStanza, type PostgresqlConfig, readDatabase } from './database-stanza.ts';
import { type EtcdConfig, type EtcdStanza, readEtcd } from './etcd-stanza.ts';
import type { Positioned, SourcePosition } from './findings.ts';
import { type RaftSettings, readRaft } from './raft-stanza.ts';

export type MemoryType = 'inmem' | 'inmem_ha' | 'inmem_transactional' | 'inmem_transactional_ha';

/** A standalone node uses the embedded engine. A member of a cluster keeps its etcd data in the same directory. */
export type RaftConfig = {
  readonly kind: 'embedded';
  readonly type: 'raft';
  readonly path: string;
  /** '' when none is configured. */
  readonly nodeId: string;
  readonly raft: RaftSettings;
};

export type StorageConfig =
  | { readonly kind: 'memory'; readonly type: MemoryType }
  | { readonly kind: 'embedded'; readonly type: 'file'; readonly path: string }
  | RaftConfig
  | PostgresqlConfig
  | EtcdConfig;

/** The parsed storage stanza; `path` may still come from the environment. */
export type StorageStanza = {
  readonly place: SourcePosition;
  readonly type: MemoryType | 'file' | 'raft' | 'postgresql' | 'etcd';
  readonly path: Positioned<string> | undefined;
  readonly nodeId: Positioned<string> | undefined;
  readonly raft: RaftSettings | undefined;
  readonly entryBytesMax: number | undefined;
  /** For PostgreSQL, whose address may come from the environment. */
  readonly database: DatabaseStanza | undefined;
  readonly etcd: EtcdStanza | undefined;
  /** These settings used to be written inside the storage stanza. */
  readonly apiAddr: Positioned<string> | undefined;
  readonly clusterAddr: Positioned<string> | undefined;
  readonly disableClustering: Positioned<boolean> | undefined;
};

/** Raft's `performance_multiplier`, which scales its timeouts. 1 if it is not set, and for other storage types. */
export function multiplierOf(storage: StorageConfig): number {
  return ('raft' in storage ? storage.raft.performanceMultiplier : undefined) ?? 1;
}

const SUPPORTED_TYPES = [
  ...['inmem', 'inmem_ha', 'inmem_transactional', 'inmem_transactional_ha'],
  ...['file', 'raft', 'postgresql', 'etcd'],
] as const satisfies readonly string[];

/** Vault's other storage types, to distinguish a typo from an unsupported type. */
const UNSUPPORTED_TYPES: ReadonlySet<string> = new Set([
  'aerospike',
  'alicloudoss',
  'azure',
  'cassandra',
  'cockroachdb',
  'consul',
  'couchdb',
  'couchdb_transactional',
  'dynamodb',
  'foundationdb',
  'gcs',
  'manta',
  'mssql',
  'mysql',
  'oci',
  's3',
  'spanner',
  'swift',
  'zookeeper',
]);

export const USE_RAFT_HINT =
  'use storage "raft", and restore the data of Vault, or copy it with "holdfast operator import" (docs/moving-in.md)';

/** Reads the block called `name`. Returns undefined, and adds a finding, for an unsupported type. */
export function readStorage(
  name: string,
  block: Block & { readonly place: SourcePosition },
  root: BlockReader,
): StorageStanza | undefined {
  const { findings } = root;
  const written = block.labels[0] ?? '';
  const label = written.toLowerCase();
  if (label !== written) findings.warning(block.place, `${name} type "${written}" is read as "${label}"`);
  const type = SUPPORTED_TYPES.find((known) => known === label);
  if (type === undefined) {
    const why = UNSUPPORTED_TYPES.has(label)
      ? `is not supported: ${USE_RAFT_HINT}`
      : `is unknown${didYouMean(label, SUPPORTED_TYPES)}`;
    findings.problem(block.place, `storage type "${label}" ${why}`);
    return undefined;
  }
  const reader = root.inner(block.body, ` in ${name} "${type}"`);
  const [redirectAddr, advertiseAddr] = [reader.string('redirect_addr'), reader.string('advertise_addr')];
  const stanza = {
    place: block.place,
    type,
    apiAddr: redirectAddr ?? advertiseAddr,
    clusterAddr: reader.string('cluster_addr'),
    disableClustering: reader.bool('disable_clustering'),
    database: type === 'postgresql' ? readDatabase(reader) : undefined,
    etcd: type === 'etcd' ? readEtcd(reader) : undefined,
    raft: type === 'raft' ? readRaft(reader) : undefined,
    path: type === 'file' || type === 'raft' ? reader.string('path') : undefined,
    nodeId: type === 'raft' ? reader.string('node_id') : undefined,
    entryBytesMax: readEntryLimit(reader, type),
  };
  if (type === 'file')
    reader.ignored('file_permissions', "files are always accessible only to the server's user");
  reader.finish();
  return stanza;
}

function readEntryLimit(reader: BlockReader, type: StorageStanza['type']): number | undefined {
  const name = type === 'raft' ? 'max_entry_size' : type.startsWith('inmem') ? 'max_value_size' : undefined;
  const given = name && reader.size(name, true);
  if (given === undefined || given.value <= 0) return undefined;
  if (given.value > ENTRY_BYTES_CONFIGURED_MAX) {
    reader.findings.warning(given.place, `"${name}" is read as ${ENTRY_BYTES_CONFIGURED_MAX}, the maximum`);
  }
  return Math.min(given.value, ENTRY_BYTES_CONFIGURED_MAX);
}
