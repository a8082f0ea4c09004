/** Opens the source or the destination of a migration, and refuses one that a server is using. */
import { join } from 'node:path';
import type { Env } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { StorageEngine } from '@holdfast/core/storage/engine/engine';
import type { PostgresqlConfig } from '../config/database-stanza.ts';
import type { EtcdConfig } from '../config/etcd-stanza.ts';
import type { StorageConfig } from '../config/storage-stanza.ts';
import { hasMember } from '../raft/member/directory.ts';
import { openUnconverted } from '../storage/embedded.ts';
import { isInUse, openExternalEtcd } from '../storage/etcd/external.ts';
import { MEMBER_FOLDER, openStorage } from '../storage/open-storage.ts';
import { openRaftSource } from './raft-source.ts';

export type Side = { readonly engine: StorageEngine; close(): Promise<void> };

const STOP_ALL = 'stop every node of the cluster first';

export async function openSide(
  role: 'source' | 'destination',
  storage: StorageConfig,
  env: Env,
): Promise<Side> {
  if (storage.kind === 'etcd') return openEtcd(storage, env);
  if (storage.kind === 'embedded' && (await hasMember(join(storage.path, MEMBER_FOLDER)))) {
    if (role === 'source') return openMember(storage.path, env);
    throw new Fault(`${storage.path} belongs to a node of a Raft cluster: migrate into an empty directory`);
  }
  // The earlier version must still be able to open a source that it wrote, so the source is not converted.
  const isSourceFolder = storage.kind === 'embedded' && role === 'source';
  const unconverted = isSourceFolder ? await openUnconverted(storage.path, storage.type) : undefined;
  // Open it as a Raft member's store, because it may belong to a member whose "raft" folder is lost.
  if (isSourceFolder && unconverted === undefined) return openMember(storage.path, env);
  // A folder needs no check for use, because a running server holds its lock.
  const engine =
    unconverted ??
    (await openStorage(storage.kind === 'postgresql' ? await requireUnused(storage) : storage, env));
  return { engine, close: () => engine.close() };
}

async function openEtcd(storage: EtcdConfig, { log }: Env): Promise<Side> {
  const external = await openExternalEtcd(storage, { log });
  try {
    if (await isInUse(external))
      throw new Fault(`a server is using the etcd path "${storage.path}": ${STOP_ALL}`);
    return external;
  } catch (error) {
    await external.close();
    throw error;
  }
}

async function openMember(path: string, env: Env): Promise<Side> {
  await using opening = new AsyncDisposableStack();
  const engine = await openRaftSource(path, env, opening);
  const opened = opening.move();
  return { engine, close: () => opened.disposeAsync() };
}

/** Rejects a database that a server is using. Only its sessions show that, so those of the migration get their own name. */
async function requireUnused(storage: PostgresqlConfig): Promise<PostgresqlConfig> {
  const { serverSessions } = await import('../storage/postgresql/sessions.ts');
  const sessions = await serverSessions(storage);
  if (sessions > 0) {
    throw new Fault(
      `a server is connected to the table "${storage.table}" (${sessions} sessions): ${STOP_ALL}`,
    );
  }
  return { ...storage, address: { ...storage.address, applicationName: 'holdfast operator migrate' } };
}
