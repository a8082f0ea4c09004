/**
 * Builds a snapshot archive of this cluster: the state that `write` produces, encrypted, with the metadata of its file. The state
 * is the stream of storage entries and WAL entries; it also gets the cluster's unreplicated (`own`) entries and its wrapped root key.
 */

import { assert } from '../base/assert.ts';
import type { Bytes } from '../base/bytes.ts';
import { archiveSealOf, rotatedKeyIdOf } from '../replication/dr/archived-seal.ts';
import { macOfChecksums } from '../replication/dr/snapshot.ts';
import type { Archive, ArchiveSummary } from '../storage/archive/archive.ts';
import { encrypted } from '../storage/archive/encryption.ts';
import type { StateWriteOptions } from '../storage/archive/write.ts';
import type { Head } from '../storage/ledger/ledger.ts';
import type { BackupDeps } from './deps.ts';
import { currentLock, type Lock, lockJson } from './lock.ts';

type Cluster = Pick<BackupDeps, 'env' | 'barrier' | 'config' | 'replication'>;
type Hooks = Partial<Pick<StateWriteOptions, 'paged' | 'ended'>>;

export function archiveOf(
  cluster: Cluster,
  write: (options: StateWriteOptions) => AsyncIterable<Bytes>,
  hooks: Hooks,
  withReports = true,
): Archive {
  let end: Head | undefined;
  const ended = (head: Head) => {
    end = head;
    hooks.ended?.(head);
  };
  return sealedArchive(cluster, write(stateOptions(cluster, { ...hooks, ended }, withReports)), async () => {
    assert(end !== undefined, 'a state ends with its head');
    return { head: end, lock: await currentLock(cluster.barrier) };
  });
}

export function stateOptions(cluster: Cluster, hooks: Hooks, withReports = true): StateWriteOptions {
  const { env, barrier, config, replication } = cluster;
  return {
    ended: () => undefined,
    ...hooks,
    env,
    software: config.version,
    rootKeyId: () => rotatedKeyIdOf(barrier.ledger),
    own: async () => [
      ...(await replication.ownEntries()),
      ...(await replication.reports.archived(withReports)),
    ],
    seal: () => archiveSealOf(barrier.ledger),
  };
}

/** Encrypts `state`. `ended` is called after it, because the keys may change while a large one is written. */
export function sealedArchive(
  { env, barrier }: Pick<Cluster, 'env' | 'barrier'>,
  state: AsyncIterable<Bytes>,
  ended: () => Promise<{ readonly head: Head; readonly lock: Lock }>,
): Archive {
  let summary: ArchiveSummary | undefined;
  async function* whole(): AsyncGenerator<Bytes> {
    yield* state;
    const { head, lock } = await ended();
    summary = { index: head.index, term: head.epoch.counter, lock: lockJson(lock) };
  }
  return {
    state: encrypted(env, (message) => barrier.lineageMac(message), whole()),
    summary() {
      assert(summary !== undefined, 'the state of the snapshot was not read to its end');
      return summary;
    },
    seal: (sums) => macOfChecksums(barrier, sums),
  };
}
