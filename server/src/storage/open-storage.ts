/** Opens the storage that a configuration names. */
import type { Env, Log } from '@holdfast/core/base/env';
import type { StorageEngine } from '@holdfast/core/storage/engine/engine';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';
import type { PostgresqlConfig } from '../config/database-stanza.ts';
import type { EtcdConfig } from '../config/etcd-stanza.ts';
import type { StorageConfig } from '../config/storage-stanza.ts';
import type { SharedStorage } from '../open-node.ts';
import { openStandaloneStore } from './embedded.ts';

/** The files of a Raft member, beside those of the embedded store. */
export const MEMBER_FOLDER = 'raft';

export type StorageOptions = {
  readonly log: Log;
  /** Called when startup has to wait for a database or for a conversion. */
  readonly waiting?: () => void;
  /** Called when a shared storage has lost this engine's writes, because it was reverted to an older state. */
  readonly lost?: (reason: string) => void;
};

export async function openStorage(
  storage: Exclude<StorageConfig, EtcdConfig>,
  options: StorageOptions,
): Promise<StorageEngine> {
  switch (storage.kind) {
    case 'memory':
      return memoryEngine(storage.type);
    case 'embedded':
      return openStandaloneStore(storage.path, { ...options, type: storage.type });
    case 'postgresql': {
      // Not a static import: other servers start without loading the driver.
      const { openPostgresqlEngine } = await import('./postgresql/open.ts');
      return openPostgresqlEngine(storage, options);
    }
  }
}

/** Opens a database that several nodes may share, with its leaser, which provides the leader lease. */
export async function openSharedStorage(
  storage: PostgresqlConfig | EtcdConfig,
  env: Env,
  options: StorageOptions,
): Promise<SharedStorage> {
  if (storage.kind === 'etcd')
    return (await import('./etcd/external.ts')).openSharedEtcd(storage, env, options);
  const { openPostgresqlEngine, sharePostgresql } = await import('./postgresql/open.ts');
  return sharePostgresql(storage, await openPostgresqlEngine(storage, options), env);
}
