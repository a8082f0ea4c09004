/** Every endpoint below sys/replication/. */

import type { Route } from '../../../model/logical/context.ts';
import { backupConfigRoute, backupConfigsRoute } from './dr/backup/config.ts';
import { backupFilesRoute } from './dr/backup/files.ts';
import { backupRestoreRoute } from './dr/backup/restore.ts';
import { backupRunRoute } from './dr/backup/run.ts';
import { backupStatusRoute } from './dr/backup/status.ts';
import { backupVerifyRoute } from './dr/backup/verify.ts';
import { replicationDrDoctorRoute } from './dr/doctor.ts';
import { drillFinishRoute } from './dr/drill/finish.ts';
import { drillRecordRoute } from './dr/drill/record.ts';
import { drillRequestRoute } from './dr/drill/request.ts';
import { drillStartRoute } from './dr/drill/start.ts';
import { drillStatusRoute } from './dr/drill/status.ts';
import { drillVerifyRoute } from './dr/drill/verify.ts';
import { replicationDrEventsRoute } from './dr/events.ts';
import { replicationDrFailbackRoute } from './dr/failback.ts';
import { replicationDrFailoverRoute } from './dr/failover.ts';
import { replicationDrFollowRoute } from './dr/follow.ts';
import { replicationDrGraceRoute } from './dr/grace.ts';
import { replicationDrLagRoute } from './dr/lag.ts';
import { replicationDrLostRekeyCarryOverRoute } from './dr/lost-rekey/carry-over.ts';
import { replicationDrLostRekeyConfirmRoute } from './dr/lost-rekey/confirm.ts';
import { replicationDrLostRekeyRoute } from './dr/lost-rekey.ts';
import { replicationDrPrimaryCarriedRekeyRoute } from './dr/primary/carried-rekey.ts';
import { replicationDrPrimaryDemoteRoute } from './dr/primary/demote.ts';
import { replicationDrPrimaryDisableRoute } from './dr/primary/disable.ts';
import { replicationDrPrimaryEnableRoute } from './dr/primary/enable.ts';
import { replicationDrPrimaryRevokeSecondaryRoute } from './dr/primary/revoke-secondary.ts';
import { replicationDrPrimarySecondaryTokenRoute } from './dr/primary/secondary-token.ts';
import { replicationDrPutBackRoute, replicationDrPutBackSetRoute } from './dr/put-back.ts';
import { replicationDrReindexRoute } from './dr/reindex.ts';
import { replicationDrReportRoute, replicationDrReportsRoute } from './dr/reports.ts';
import { replicationDrRevivedRevokeRoute } from './dr/revived/revoke.ts';
import { replicationDrRevivedRoute } from './dr/revived.ts';
import { replicationDrSafetyResumeRoute } from './dr/safety/resume.ts';
import { replicationDrSafetySuspendRoute } from './dr/safety/suspend.ts';
import { replicationDrSafetyRoute } from './dr/safety.ts';
import { replicationDrSecondaryConfigReloadRoute } from './dr/secondary/config/reload.ts';
import { replicationDrSecondaryDisableRoute } from './dr/secondary/disable.ts';
import { replicationDrSecondaryEnableRoute } from './dr/secondary/enable.ts';
import { replicationDrSecondaryGeneratePublicKeyRoute } from './dr/secondary/generate-public-key.ts';
import { replicationDrSecondaryMerkleCheckRoute } from './dr/secondary/merkle-check.ts';
import { replicationDrSecondaryOperationTokenDeleteRoute } from './dr/secondary/operation-token/delete.ts';
import { replicationDrSecondaryPromoteRoute } from './dr/secondary/promote.ts';
import { replicationDrSecondaryRecoverRoute } from './dr/secondary/recover.ts';
import { replicationDrSecondaryReindexRoute } from './dr/secondary/reindex.ts';
import { replicationDrSecondaryStrandedRecordsRoute } from './dr/secondary/stranded/records.ts';
import {
  replicationDrSecondaryStrandedRoute,
  replicationDrSecondaryStrandedSetRoute,
} from './dr/secondary/stranded.ts';
import { replicationDrSecondaryUpdatePrimaryRoute } from './dr/secondary/update-primary.ts';
import { replicationDrServingClusterRoute, replicationDrServingRoute } from './dr/serving.ts';
import { replicationDrStatusRoute } from './dr/status.ts';
import { replicationDrStrandedRecordsRoute } from './dr/stranded/records.ts';
import { replicationDrStrandedRoute, replicationDrStrandedSetRoute } from './dr/stranded.ts';
import { replicationDrSwitchoverRoute } from './dr/switchover.ts';
import { replicationDrTopologyRoute } from './dr/topology.ts';
import { replicationDrVerdictRoute } from './dr/verdict.ts';
import { replicationMerkleCheckRoute } from './merkle-check.ts';
import { performanceRoutes } from './performance/routes.ts';
import { replicationRecoverRoute } from './recover.ts';
import { replicationReindexRoute } from './reindex.ts';
import { replicationStatusRoute } from './status.ts';
import { replicationTopologyRoute } from './topology.ts';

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
  replicationDrEventsRoute,
  replicationDrLagRoute,
  replicationDrTopologyRoute,
  replicationDrPrimaryDemoteRoute,
  replicationDrPrimaryDisableRoute,
  replicationDrPrimaryEnableRoute,
  replicationDrPrimaryRevokeSecondaryRoute,
  replicationDrPrimarySecondaryTokenRoute,
  replicationDrDoctorRoute,
  replicationDrGraceRoute,
  replicationDrPutBackRoute,
  replicationDrPutBackSetRoute,
  replicationDrRevivedRoute,
  replicationDrRevivedRevokeRoute,
  replicationDrSafetyRoute,
  replicationDrSafetyResumeRoute,
  replicationDrSafetySuspendRoute,
  replicationDrReindexRoute,
  replicationDrSecondaryConfigReloadRoute,
  replicationDrSecondaryDisableRoute,
  replicationDrSecondaryEnableRoute,
  replicationDrSecondaryGeneratePublicKeyRoute,
  replicationDrSecondaryMerkleCheckRoute,
  replicationDrSecondaryOperationTokenDeleteRoute,
  replicationDrSecondaryPromoteRoute,
  replicationDrSecondaryRecoverRoute,
  replicationDrSecondaryReindexRoute,
  replicationDrSecondaryStrandedRoute,
  replicationDrSecondaryStrandedSetRoute,
  replicationDrSecondaryStrandedRecordsRoute,
  replicationDrSecondaryUpdatePrimaryRoute,
  replicationDrStatusRoute,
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
  replicationDrVerdictRoute,
  replicationDrReportRoute,
  replicationDrReportsRoute,
  replicationDrStrandedRoute,
  replicationDrStrandedSetRoute,
  replicationDrStrandedRecordsRoute,
  replicationMerkleCheckRoute,
  ...performanceRoutes,
  replicationRecoverRoute,
  replicationReindexRoute,
  replicationStatusRoute,
  replicationTopologyRoute,
];
