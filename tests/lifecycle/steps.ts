/** Every step that a run can take. */
import type { Step } from './step.ts';
import { arm } from './steps/arm.ts';
import { backup } from './steps/backup.ts';
import { changeFilter } from './steps/change-filter.ts';
import { correctAddress } from './steps/correct-address.ts';
import { damageMember } from './steps/damage-member.ts';
import { diagnose } from './steps/diagnose.ts';
import { doctor } from './steps/doctor.ts';
import { exportData } from './steps/export.ts';
import { failover } from './steps/failover.ts';
import { follow } from './steps/follow.ts';
import { hungTenant } from './steps/hung-tenant.ts';
import { join } from './steps/join.ts';
import { kill } from './steps/kill.ts';
import { loseSite } from './steps/lose-site.ts';
import { migrateSeal } from './steps/migrate-seal.ts';
import { moveMount } from './steps/move-mount.ts';
import { plugins } from './steps/plugins.ts';
import { putBack } from './steps/put-back.ts';
import { rebuildSite } from './steps/rebuild-site.ts';
import { recover } from './steps/recover.ts';
import { rehearse } from './steps/rehearse.ts';
import { reindex } from './steps/reindex.ts';
import { rekey } from './steps/rekey.ts';
import { remove } from './steps/remove.ts';
import { replaceDisk } from './steps/replace-disk.ts';
import { restartAll } from './steps/restart-all.ts';
import { restartOne } from './steps/restart-one.ts';
import { restoreBackup } from './steps/restore-backup.ts';
import { restoreSnapshot } from './steps/restore-snapshot.ts';
import { rollBack } from './steps/roll-back.ts';
import { rotate } from './steps/rotate.ts';
import { rotateRoot } from './steps/rotate-root.ts';
import { snapshot } from './steps/snapshot.ts';
import { stepDown } from './steps/step-down.ts';
import { switchover } from './steps/switchover.ts';
import { upgrade } from './steps/upgrade.ts';
import { witnessOutage } from './steps/witness-outage.ts';

export const STEPS: readonly Step[] = [
  join,
  remove,
  replaceDisk,
  damageMember,
  stepDown,
  diagnose,
  doctor,
  restartOne,
  restartAll,
  kill,
  rotate,
  rotateRoot,
  rekey,
  migrateSeal,
  snapshot,
  restoreSnapshot,
  exportData,
  backup,
  restoreBackup,
  recover,
  rehearse,
  reindex,
  changeFilter,
  moveMount,
  hungTenant,
  plugins,
  switchover,
  failover,
  follow,
  correctAddress,
  rebuildSite,
  putBack,
  arm,
  witnessOutage,
  loseSite,
  upgrade,
  rollBack,
];
