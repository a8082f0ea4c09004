/**
 * Builds a snapshot archive of this cluster: the state that `write` produces, with the metadata of its file. The state is the
 * stream of storage entries and WAL entries; it also gets the cluster's unreplicated (`own`) entries and its wrapped root key.
 */

import { assert } from '../base/assert.ts';
import type { Bytes } from '../base/bytes.ts';
import { archiveSealOf, rotatedKeyIdOf } from '../replication/dr/archived-seal.ts';
import { macOfChecksums } from '../replication/dr/snapshot.ts';
import type { Archive, ArchiveSummary } from '../storage/archive/archive.ts';
import type { StateWriteOptions } from '../storage/archive/write.ts';
import type { BackupDeps } from './deps.ts';

export function archiveOf(
  cluster: Pick<BackupDeps, 'env' | 'barrier' | 'config' | 'replication' | 'identity'>,
  write: (info: StateWriteOptions) => AsyncIterable<Bytes>,
  hooks: Partial<Pick<StateWriteOptions, 'paged' | 'ended'>>,
  withReports = true,
): Archive {
  const { barrier, config, replication } = cluster;
  let summary: ArchiveSummary | undefined;
  return {
    state: write({
      ...hooks,
      env: cluster.env,
      software: config.version,
      rootKeyId: () => rotatedKeyIdOf(barrier.ledger),
      own: async () => [
        ...(await replication.ownEntries()),
        ...(await replication.reports.archived(withReports)),
      ],
      seal: () => archiveSealOf(barrier.ledger),
      ended(head) {
        const nodeId = config.raftNodeId || (cluster.identity()?.clusterId ?? '');
        const nodeAddress = config.clusterAddress.replace(/^https?:\/\//, '');
        summary = { index: head.index, term: head.epoch.counter, nodeId, nodeAddress };
        hooks.ended?.(head);
      },
    }),
    summary() {
      assert(summary !== undefined, 'the state of the snapshot was not read to its end');
      return summary;
    },
    seal: (sums) => macOfChecksums(barrier, sums),
  };
}
