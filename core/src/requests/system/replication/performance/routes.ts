/** The endpoints that only performance replication has. */

import type { Route } from '../../../../model/logical/context.ts';
import { performancePrimaryDemoteRoutes } from './primary/demote.ts';
import { performancePrimaryDisableRoutes } from './primary/disable.ts';
import { performancePrimaryDynamicFilterRoutes } from './primary/dynamic-filter.ts';
import { performancePrimaryEnableRoutes } from './primary/enable.ts';
import { performancePrimaryMountFilterRoutes } from './primary/mount-filter.ts';
import { performancePrimaryPathsFilterRoutes } from './primary/paths-filter.ts';
import { performancePrimaryRevokeSecondaryRoutes } from './primary/revoke-secondary.ts';
import { performancePrimarySecondaryTokenRoutes } from './primary/secondary-token.ts';
import { performanceRetainedItemRoute, performanceRetainedRoute } from './retained.ts';
import { performanceSecondaryDisableRoutes } from './secondary/disable.ts';
import { performanceSecondaryDynamicFilterRoutes } from './secondary/dynamic-filter.ts';
import { performanceSecondaryEnableRoutes } from './secondary/enable.ts';
import { performanceSecondaryGeneratePublicKeyRoutes } from './secondary/generate-public-key.ts';
import { performanceSecondaryPromoteRoutes } from './secondary/promote.ts';
import { performanceSecondaryUpdatePrimaryRoutes } from './secondary/update-primary.ts';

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
  performanceRetainedRoute,
  performanceRetainedItemRoute,
];
