/** Every endpoint below sys/replication/. Those that DR and performance replication share are directly in this folder. */

import type { Route } from '../../../model/logical/context.ts';
import { doctorNodeRoute } from './doctor/node.ts';
import { doctorRoutes } from './doctor.ts';
import { autoFailoverRoutes } from './dr/auto-failover.ts';
import { backupRoutes } from './dr/backup.ts';
import { drillRoutes } from './dr/drill.ts';
import { replicationDrFailbackRoute } from './dr/failback.ts';
import { replicationDrFailoverRoute } from './dr/failover.ts';
import { replicationDrFollowRoute } from './dr/follow.ts';
import { replicationDrGraceRoute } from './dr/grace.ts';
import { hookRoutes } from './dr/hooks.ts';
import { lostRekeyRoutes } from './dr/lost-rekey.ts';
import { drPrimaryRoutes } from './dr/primary.ts';
import { replicationDrReplaceOriginalRoute } from './dr/replace-original.ts';
import { replicationDrReportRoute, replicationDrReportsRoute } from './dr/reports.ts';
import { replicationDrSafetyResumeRoute } from './dr/safety/resume.ts';
import { replicationDrSafetySuspendRoute } from './dr/safety/suspend.ts';
import { replicationDrSafetyRoute } from './dr/safety.ts';
import { drSecondaryRoutes } from './dr/secondary.ts';
import { replicationDrServingClusterRoute, replicationDrServingRoute } from './dr/serving.ts';
import { sourceRoutes } from './dr/source.ts';
import { replicationDrSwitchoverRoute } from './dr/switchover.ts';
import { replicationDrTopologyRoute } from './dr/topology.ts';
import { eventsRoutes } from './events.ts';
import { lagRoutes } from './lag.ts';
import { merkleCheckRoutes } from './merkle-check.ts';
import { performancePrimaryRoutes } from './performance/primary.ts';
import { performanceRetainedItemRoute, performanceRetainedRoute } from './performance/retained.ts';
import { performanceSecondaryRoutes } from './performance/secondary.ts';
import { putBackRoutes } from './put-back.ts';
import { readinessRoutes } from './readiness.ts';
import { recoverRoutes } from './recover.ts';
import { reindexRoutes } from './reindex.ts';
import { statusRoutes } from './status.ts';
import { strandedRecordsRoutes } from './stranded/records.ts';
import { strandedRoutes } from './stranded.ts';
import { replicationTopologyRoute } from './topology.ts';

export const replicationRoutes: readonly Route[] = [
  replicationDrTopologyRoute,
  replicationDrGraceRoute,
  ...autoFailoverRoutes,
  replicationDrSafetyRoute,
  replicationDrReplaceOriginalRoute,
  replicationDrSafetyResumeRoute,
  replicationDrSafetySuspendRoute,
  replicationDrFailbackRoute,
  replicationDrFailoverRoute,
  replicationDrFollowRoute,
  replicationDrServingRoute,
  replicationDrServingClusterRoute,
  replicationDrSwitchoverRoute,
  replicationDrReportRoute,
  replicationDrReportsRoute,
  ...drPrimaryRoutes,
  ...drSecondaryRoutes,
  ...drillRoutes,
  ...hookRoutes,
  ...backupRoutes,
  ...lostRekeyRoutes,
  ...sourceRoutes,
  ...performancePrimaryRoutes,
  ...performanceSecondaryRoutes,
  performanceRetainedRoute,
  performanceRetainedItemRoute,
  ...doctorRoutes,
  doctorNodeRoute,
  ...eventsRoutes,
  ...lagRoutes,
  ...merkleCheckRoutes,
  ...putBackRoutes,
  ...recoverRoutes,
  ...reindexRoutes,
  ...statusRoutes,
  ...strandedRecordsRoutes,
  ...strandedRoutes,
  ...readinessRoutes,
  replicationTopologyRoute,
];
