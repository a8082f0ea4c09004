/** Snapshots of test clusters, without the archive file around them. */

import { type Bytes, concat, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import type { ArchiveFile } from '../../storage/archive/archive.ts';
import { writeState } from '../../storage/archive/write.ts';
import { archiveSealOf, rotatedKeyIdOf } from '../dr/archived-seal.ts';
import { macOfChecksums } from '../dr/snapshot.ts';
import type { Cluster } from './world.ts';

const SUMS = utf8('checksums');

export type Snapshot = { readonly state: Bytes; readonly sealedSums: Bytes };

/** `meanwhile` runs after the first entries were read. */
export async function snapshotOf(
  cluster: {
    readonly env: Env;
    readonly barrier: Cluster['barrier'];
    readonly replication: Pick<Cluster['replication'], 'ownEntries'>;
  },
  meanwhile?: () => Promise<unknown>,
): Promise<Snapshot> {
  const pieces: Bytes[] = [];
  const seal = () => archiveSealOf(cluster.barrier.ledger);
  const facts = {
    env: cluster.env,
    software: '0.1.0',
    seal,
    rootKeyId: () => rotatedKeyIdOf(cluster.barrier.ledger),
    own: () => cluster.replication.ownEntries(),
    ended: () => undefined,
  };
  for await (const piece of writeState(cluster.barrier.ledger, facts))
    if (pieces.push(piece) === 2) await meanwhile?.();
  return { state: concat(...pieces), sealedSums: macOfChecksums(cluster.barrier, SUMS) };
}

export function fileOf({ state, sealedSums }: Snapshot): ArchiveFile {
  return {
    read: async (take) => {
      const pieces = async function* () {
        yield state;
      };
      return { taken: await take(pieces()), sums: SUMS, sealedSums };
    },
  };
}

/** Restores as the node does: everything stops, then the barrier closes. */
export async function restore(
  cluster: Cluster,
  snapshot: Snapshot,
  force = false,
  replacesOriginal = true,
): Promise<void> {
  await cluster.command((replication) =>
    replication.restore({
      file: fileOf(snapshot),
      force,
      replacesOriginal,
      async seal(behind) {
        await cluster.replication.stop();
        cluster.barrier.seal();
        await behind();
      },
    }),
  );
}
