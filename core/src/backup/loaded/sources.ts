/** Where a loaded snapshot comes from. Only files that this cluster, or its DR peer, has sealed are taken. */

import type { LoadedSnapshotStatus } from '@holdfast/api/loaded-snapshot';
import { badRequest } from '../../base/refusal.ts';
import { snapshotOriginOf } from '../../replication/dr/snapshot.ts';
import type { ArchiveFile } from '../../storage/archive/archive.ts';
import type { BackupDeps } from '../deps.ts';
import { readPlan } from '../fill.ts';
import type { Source } from '../source.ts';
import { type LoadPlan, NOT_BACKED_UP } from './before-deletion.ts';
import type { Intake } from './intake.ts';
import type { Sizes } from './rows.ts';

export type LoadSource = Sizes & {
  readonly shown: Pick<LoadedSnapshotStatus, 'auto_config_name' | 'url' | 'before_deletion'>;
  /** Undefined takes the time of the last write in the file. */
  readonly time: number | undefined;
  /** Vault's endpoints load one snapshot at a time. */
  readonly isExclusive: boolean;
  read(intake: Intake, progress: (bytes: number) => void): Promise<unknown>;
};

export const OF_OTHER_CLUSTER =
  'only snapshots and backups of this cluster can be loaded, and its keys do not match this one: restore it on another server';

/** `bytes` is 0 when the client has not told the size. */
export function uploadSource({ barrier }: BackupDeps, file: ArchiveFile, bytes: number): LoadSource {
  return {
    shown: {},
    time: undefined,
    isExclusive: true,
    entryBytes: bytes,
    changeBytes: 0,
    async read(intake, progress) {
      if ((await file.foreign?.()) !== undefined)
        throw badRequest('a snapshot of Vault or OpenBao cannot be loaded: restore it on another server');
      const read = await file.read((state) => intake.full(state, progress));
      if ((await snapshotOriginOf(barrier, intake.ledger, read)) !== 'this-lineage')
        throw badRequest(OF_OTHER_CLUSTER);
    },
  };
}

export function backupSource(
  deps: BackupDeps,
  { destination, onRead }: Source,
  plan: LoadPlan,
): Omit<LoadSource, 'shown' | 'isExclusive'> {
  return {
    time: plan.restoredTo,
    entryBytes: plan.full.bytes,
    changeBytes: plan.bytes - plan.full.bytes,
    async read(intake, progress) {
      const increments = intake.increments(
        plan.moment,
        (plan.increments.at(-1) ?? plan.full).time,
        plan.deletion?.isEntry,
      );
      const { taken } = await readPlan(
        deps,
        { destination, plan, onRead },
        { full: (state) => intake.full(state), increments },
        progress,
      );
      if (plan.deletion !== undefined && intake.position.index === taken.head.index)
        throw badRequest(NOT_BACKED_UP);
    },
  };
}
