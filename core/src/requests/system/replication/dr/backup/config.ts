/** The settings of scheduled backups. */
import { sysBackupConfig, sysBackupConfigs } from '@holdfast/api/endpoints/sys-backup';
import { DEFAULTS } from '../../../../../backup/settings.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { listBackups, settingsHandlers } from './settings-handlers.ts';

export const backupConfigsRoute = systemRoute(sysBackupConfigs, { list: listBackups });

export const backupConfigRoute = systemRoute(sysBackupConfig, settingsHandlers(DEFAULTS));
