/** The endpoints of backups. */
import {
  sysBackupConfig,
  sysBackupConfigs,
  sysBackupFiles,
  sysBackupLoad,
  sysBackupRestore,
  sysBackupRun,
  sysBackupStatus,
  sysBackupVerify,
} from '@holdfast/api/endpoints/sys-backup';
import { withCause } from '../../../../backup/choice.ts';
import { parseMoment } from '../../../../backup/moment.ts';
import { DEFAULTS } from '../../../../backup/settings.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { restoreHost } from '../../storage/raft/restore-from.ts';
import { listBackups, settingsHandlers } from './backup-settings.ts';
import { checkExactParameters } from './exact-parameters.ts';
import { originOf } from './workflow.ts';

export const backupRoutes = [
  systemRoute(sysBackupConfigs, { list: listBackups }),
  systemRoute(sysBackupConfig, settingsHandlers(DEFAULTS)),
  systemRoute(sysBackupFiles, {
    update: async ({ core, fields, caller }) => ({ data: await core.backups.files(fields, caller) }),
  }),
  systemRoute(sysBackupLoad, {
    update: async ({ core, fields, request, caller }) => {
      checkExactParameters('a load', sysBackupLoad, request);
      return { data: await core.backups.load(fields, caller) };
    },
  }),
  systemRoute(sysBackupRestore, {
    update: async ({ core, fields, request, caller }) => {
      checkExactParameters('a restore', sysBackupRestore, request);
      const order = originOf({ caller, request });
      return {
        data: await core.backups.restore(fields, caller, { order, ...restoreHost(core) }),
      };
    },
  }),
  systemRoute(sysBackupRun, {
    update: async ({ core, fields }) => {
      const schedule = core.backups.schedule(fields.name);
      if (fields.accept_window) await schedule.acceptWindow();
      await schedule.runNow(fields.full);
      return { data: schedule.row() };
    },
  }),
  systemRoute(sysBackupStatus, {
    read: async ({ core }) => ({ data: await core.backups.status() }),
  }),
  systemRoute(sysBackupVerify, {
    update: async ({ core, fields }) => {
      const schedule = core.backups.schedule(fields.name);
      const moment = parseMoment(fields.time);
      await withCause(schedule, moment, schedule.verifyNow(moment));
      return { data: schedule.row() };
    },
  }),
];
