/** Every endpoint of performance replication. */

import type { Route } from '../../../../model/logical/context.ts';
import { performanceDoctorRoute } from './doctor.ts';
import { performanceEventsRoute } from './events.ts';
import { performanceLagRoute } from './lag.ts';
import { performancePrimaryDemoteRoutes } from './primary/demote.ts';
import { performancePrimaryDisableRoutes } from './primary/disable.ts';
import { performancePrimaryDynamicFilterRoutes } from './primary/dynamic-filter.ts';
import { performancePrimaryEnableRoutes } from './primary/enable.ts';
import { performancePrimaryMountFilterRoutes } from './primary/mount-filter.ts';
import { performancePrimaryPathsFilterRoutes } from './primary/paths-filter.ts';
import { performancePrimaryRevokeSecondaryRoutes } from './primary/revoke-secondary.ts';
import { performancePrimarySecondaryTokenRoutes } from './primary/secondary-token.ts';
import { performancePutBackRoute, performancePutBackSetRoute } from './put-back.ts';
import { performanceReindexRoute } from './reindex.ts';
import { performanceRetainedItemRoute, performanceRetainedRoute } from './retained.ts';
import { performanceRevivedRevokeRoute } from './revived/revoke.ts';
import { performanceRevivedRoute } from './revived.ts';
import { performanceSecondaryDisableRoutes } from './secondary/disable.ts';
import { performanceSecondaryDynamicFilterRoutes } from './secondary/dynamic-filter.ts';
import { performanceSecondaryEnableRoutes } from './secondary/enable.ts';
import { performanceSecondaryGeneratePublicKeyRoutes } from './secondary/generate-public-key.ts';
import { performanceSecondaryPromoteRoutes } from './secondary/promote.ts';
import { performanceSecondaryUpdatePrimaryRoutes } from './secondary/update-primary.ts';
import { replicationPerformanceStatusRoute } from './status.ts';
import { performanceStrandedRecordsRoute } from './stranded/records.ts';
import { performanceStrandedRoute, performanceStrandedSetRoute } from './stranded.ts';
import { performanceVerdictRoute } from './verdict.ts';

export const performanceRoutes: readonly Route[] = [
  ...performancePrimaryEnableRoutes,
  ...performancePrimaryDemoteRoutes,
  ...performancePrimaryDisableRoutes,
  ...performancePrimarySecondaryTokenRoutes,
  ...performancePrimaryRevokeSecondaryRoutes,
  ...performancePrimaryPathsFilterRoutes,
  ...performancePrimaryMountFilterRoutes,
  ...performancePrimaryDynamicFilterRoutes,
  ...performanceSecondaryDynamicFilterRoutes,
  ...performanceSecondaryEnableRoutes,
  ...performanceSecondaryPromoteRoutes,
  ...performanceSecondaryDisableRoutes,
  ...performanceSecondaryUpdatePrimaryRoutes,
  ...performanceSecondaryGeneratePublicKeyRoutes,
  replicationPerformanceStatusRoute,
  performanceDoctorRoute,
  performanceVerdictRoute,
  performanceLagRoute,
  performanceEventsRoute,
  performanceReindexRoute,
  performanceRetainedRoute,
  performanceRetainedItemRoute,
  performanceRevivedRevokeRoute,
  performanceRevivedRoute,
  performancePutBackRoute,
  performancePutBackSetRoute,
  performanceStrandedRecordsRoute,
  performanceStrandedRoute,
  performanceStrandedSetRoute,
];
