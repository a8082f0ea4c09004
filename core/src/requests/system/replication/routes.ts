/** Every endpoint below sys/replication/. Those that DR and performance replication share are directly in this folder. */

import type { Route } from '../../../model/logical/context.ts';
import { doctorRoutes } from './doctor.ts';
import { backupConfigRoute, backupConfigsRoute } from './dr/backup/config.ts';
import { backupFilesRoute } from './dr/backup/files.ts';
import { backupRestoreRoute } from './dr/backup/restore.ts';
import { backupRunRoute } from './dr/backup/run.ts';
import { backupStatusRoute } from './dr/backup/status.ts';
import { backupVerifyRoute } from './dr/backup/verify.ts';
import { drillFinishRoute } from './dr/drill/finish.ts';
import { drillRecordRoute } from './dr/drill/record.ts';
import { drillRequestRoute } from './dr/drill/request.ts';
import { drillStartRoute } from './dr/drill/start.ts';
import { drillStatusRoute } from './dr/drill/status.ts';
import { drillVerifyRoute } from './dr/drill/verify.ts';
import { replicationDrFailbackRoute } from './dr/failback.ts';
import { replicationDrFailoverRoute } from './dr/failover.ts';
import { replicationDrFollowRoute } from './dr/follow.ts';
import { replicationDrGraceRoute } from './dr/grace.ts';
import { replicationDrLostRekeyCarryOverRoute } from './dr/lost-rekey/carry-over.ts';
import { replicationDrLostRekeyConfirmRoute } from './dr/lost-rekey/confirm.ts';
import { replicationDrLostRekeyRoute } from './dr/lost-rekey.ts';
import { replicationDrPrimaryCarriedRekeyRoute } from './dr/primary/carried-rekey.ts';
import { replicationDrPrimaryDemoteRoute } from './dr/primary/demote.ts';
import { replicationDrPrimaryDisableRoute } from './dr/primary/disable.ts';
import { replicationDrPrimaryEnableRoute } from './dr/primary/enable.ts';
import { replicationDrPrimaryRevokeSecondaryRoute } from './dr/primary/revoke-secondary.ts';
import { replicationDrPrimarySecondaryTokenRoute } from './dr/primary/secondary-token.ts';
import { replicationDrReportRoute, replicationDrReportsRoute } from './dr/reports.ts';
import { replicationDrSafetyResumeRoute } from './dr/safety/resume.ts';
import { replicationDrSafetySuspendRoute } from './dr/safety/suspend.ts';
import { replicationDrSafetyRoute } from './dr/safety.ts';
import { replicationDrSecondaryConfigReloadRoute } from './dr/secondary/config/reload.ts';
import { replicationDrSecondaryDisableRoute } from './dr/secondary/disable.ts';
import { replicationDrSecondaryEnableRoute } from './dr/secondary/enable.ts';
import { replicationDrSecondaryGeneratePublicKeyRoute } from './dr/secondary/generate-public-key.ts';
import { replicationDrSecondaryOperationTokenDeleteRoute } from './dr/secondary/operation-token/delete.ts';
import { replicationDrSecondaryPromoteRoute } from './dr/secondary/promote.ts';
import { replicationDrSecondaryUpdatePrimaryRoute } from './dr/secondary/update-primary.ts';
import { replicationDrServingClusterRoute, replicationDrServingRoute } from './dr/serving.ts';
import { replicationDrSwitchoverRoute } from './dr/switchover.ts';
import { replicationDrTopologyRoute } from './dr/topology.ts';
import { eventsRoutes } from './events.ts';
import { lagRoutes } from './lag.ts';
import { merkleCheckRoutes } from './merkle-check.ts';
import { performanceRoutes } from './performance/routes.ts';
import { putBackRoutes } from './put-back.ts';
import { recoverRoutes } from './recover.ts';
import { reindexRoutes } from './reindex.ts';
import { revivedRevokeRoutes } from './revived/revoke.ts';
import { revivedRoutes } from './revived.ts';
import { statusRoutes } from './status.ts';
import { strandedRecordsRoutes } from './stranded/records.ts';
import { strandedRoutes } from './stranded.ts';
import { replicationTopologyRoute } from './topology.ts';
import { verdictRoutes } from './verdict.ts';

export const replicationRoutes: readonly Route[] = [
  backupConfigsRoute,
  backupConfigRoute,
  backupFilesRoute,
  backupRestoreRoute,
  backupRunRoute,
  backupStatusRoute,
  backupVerifyRoute,
  drillFinishRoute,
  drillRecordRoute,
  drillRequestRoute,
  drillStartRoute,
  drillStatusRoute,
  drillVerifyRoute,
  replicationDrTopologyRoute,
  replicationDrPrimaryDemoteRoute,
  replicationDrPrimaryDisableRoute,
  replicationDrPrimaryEnableRoute,
  replicationDrPrimaryRevokeSecondaryRoute,
  replicationDrPrimarySecondaryTokenRoute,
  replicationDrGraceRoute,
  replicationDrSafetyRoute,
  replicationDrSafetyResumeRoute,
  replicationDrSafetySuspendRoute,
  replicationDrSecondaryConfigReloadRoute,
  replicationDrSecondaryDisableRoute,
  replicationDrSecondaryEnableRoute,
  replicationDrSecondaryGeneratePublicKeyRoute,
  replicationDrSecondaryOperationTokenDeleteRoute,
  replicationDrSecondaryPromoteRoute,
  replicationDrSecondaryUpdatePrimaryRoute,
  replicationDrFailbackRoute,
  replicationDrFailoverRoute,
  replicationDrFollowRoute,
  replicationDrLostRekeyRoute,
  replicationDrLostRekeyCarryOverRoute,
  replicationDrLostRekeyConfirmRoute,
  replicationDrPrimaryCarriedRekeyRoute,
  replicationDrServingRoute,
  replicationDrServingClusterRoute,
  replicationDrSwitchoverRoute,
  replicationDrReportRoute,
  replicationDrReportsRoute,
  ...performanceRoutes,
  ...doctorRoutes,
  ...eventsRoutes,
  ...lagRoutes,
  ...merkleCheckRoutes,
  ...putBackRoutes,
  ...recoverRoutes,
  ...reindexRoutes,
  ...revivedRevokeRoutes,
  ...revivedRoutes,
  ...statusRoutes,
  ...strandedRecordsRoutes,
  ...strandedRoutes,
  ...verdictRoutes,
  replicationTopologyRoute,
];
