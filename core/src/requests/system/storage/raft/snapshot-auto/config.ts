/** The settings of scheduled backups under Vault's path, with Vault's defaults. */
import { sysSnapshotAutoConfig, sysSnapshotAutoConfigs } from '@holdfast/api/endpoints/sys-backup';
import { VAULT_DEFAULTS } from '../../../../../backup/settings.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { listBackups, settingsHandlers } from '../../../replication/dr/backup-settings.ts';

export const snapshotAutoConfigsRoute = systemRoute(sysSnapshotAutoConfigs, { list: listBackups });

export const snapshotAutoConfigRoute = systemRoute(sysSnapshotAutoConfig, settingsHandlers(VAULT_DEFAULTS));
