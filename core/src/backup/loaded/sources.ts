/**
 * The sources from which a snapshot can be loaded. To load is to open it read-only beside the live data. Only files whose
 * checksums this cluster, or its DR peer, has encrypted are accepted.
 */

import type { LoadedSnapshotStatus } from '@holdfast/api/loaded-snapshot';
import { badRequest } from '../../base/refusal.ts';
import { snapshotOriginOf } from '../../replication/dr/snapshot.ts';
import type { ArchiveFile } from '../../storage/archive/archive.ts';
import { decrypted } from '../../storage/archive/encryption.ts';
import { storedAt } from '../catalog.ts';
import type { BackupDeps } from '../deps.ts';
import { lineageOf } from '../file-name.ts';
import { readPlan } from '../fill.ts';
import { lockOf } from '../lock.ts';
import type { Source } from '../source.ts';
import { endOf, type LoadPlan, mustHaveEnded } from './before-deletion.ts';
import type { SnapshotLoader } from './loader.ts';
import type { Sizes } from './rows.ts';

export type LoadSource = Sizes & {
  readonly shown: Pick<LoadedSnapshotStatus, 'auto_config_name' | 'url' | 'before_deletion' | 'warnings'>;
  /** The time of the data. If undefined, it is that of the last write in the file. */
  readonly time: number | undefined;
  /** Vault's endpoints load one snapshot at a time. */
  readonly isExclusive: boolean;
  read(loader: SnapshotLoader, progress: (bytes: number) => void): Promise<unknown>;
};

export const OF_OTHER_CLUSTER =
  'only snapshots and backups of this cluster can be loaded, and its keys do not match this one: restore it on another server';

/** The source for an uploaded file. `bytes` is 0 if the client has not sent the size. */
export function uploadSource({ env, barrier }: BackupDeps, file: ArchiveFile, bytes: number): LoadSource {
  return {
    shown: {},
    time: undefined,
    isExclusive: true,
    entryBytes: bytes,
    changeBytes: 0,
    async read(loader, progress) {
      if ((await file.foreign?.()) !== undefined)
        throw badRequest('a snapshot of Vault or OpenBao cannot be loaded: restore it on another server');
      const lock = await lockOf(file);
      if (lock && lock.lineage !== lineageOf(barrier)) throw badRequest(OF_OTHER_CLUSTER);
      const plain = decrypted(env.crypto, (message) => barrier.lineageMac(message), file);
      const read = await plain.read((state) => loader.full(state, progress));
      if ((await snapshotOriginOf(barrier, loader.ledger, read)) !== 'this-lineage')
        throw badRequest(OF_OTHER_CLUSTER);
    },
  };
}

/**
 * The source for the files of `plan`: a full backup, and the incremental backups up to a time or up to the WAL entry of a
 * deletion.
 */
export function backupSource(
  deps: BackupDeps,
  { destination, onRead }: Source,
  plan: LoadPlan,
): Omit<LoadSource, 'shown' | 'isExclusive'> {
  return {
    time: plan.restoredTo,
    entryBytes: plan.full.bytes,
    changeBytes: plan.bytes - plan.full.bytes,
    async read(loader, progress) {
      const incrementals = loader.incrementals(plan.moment, storedAt(plan), endOf(plan));
      const { taken } = await readPlan(
        deps,
        { destination, plan, onRead },
        { full: (state) => loader.full(state), incrementals },
        progress,
      );
      mustHaveEnded(plan, loader.position, taken.head);
    },
  };
}
