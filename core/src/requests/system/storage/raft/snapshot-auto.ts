/** sys/storage/raft/snapshot-auto: scheduled backups under Vault's paths. */
import {
  sysSnapshotAutoConfig,
  sysSnapshotAutoConfigs,
  sysSnapshotAutoStatus,
} from '@holdfast/api/endpoints/sys-backup';
import { sysSnapshotAutoLoad } from '@holdfast/api/endpoints/sys-snapshot-load';
import { VAULT_DEFAULTS } from '../../../../backup/settings.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { listBackups, settingsHandlers } from '../../replication/dr/backup-settings.ts';

export const snapshotAutoConfigsRoute = systemRoute(sysSnapshotAutoConfigs, { list: listBackups });

export const snapshotAutoConfigRoute = systemRoute(sysSnapshotAutoConfig, settingsHandlers(VAULT_DEFAULTS));

/** The status of the last full backup, in Vault's format. */
export const snapshotAutoStatusRoute = systemRoute(sysSnapshotAutoStatus, {
  read: async ({ core, fields }) => ({ data: await core.backups.schedule(fields.name).snapshotStatus() }),
});

/** Loads a file of a backup beside the live data. */
export const snapshotAutoLoadRoute = systemRoute(sysSnapshotAutoLoad, {
  update: async ({ core, fields }) => ({ data: await core.backups.loadFile(fields.name, fields.url) }),
});
