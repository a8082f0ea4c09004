import type { Route } from '../../../model/logical/context.ts';
import { leasesRoute } from '../leases.ts';
import { leasesCountRoute } from './count.ts';
import { leasesLookupPrefixRoute, leasesLookupRoute } from './lookup.ts';
import { renewRoutes } from './renew.ts';
import { revokeRoutes } from './revoke.ts';
import { leasesRevokeForceRoute, revokeForceRoute } from './revoke-force.ts';
import { leasesRevokePrefixRoute, revokePrefixRoute } from './revoke-prefix.ts';
import { leasesTidyRoute } from './tidy.ts';

export const leaseRoutes: readonly Route[] = [
  leasesCountRoute,
  leasesLookupPrefixRoute,
  leasesLookupRoute,
  ...renewRoutes,
  leasesRevokeForceRoute,
  leasesRevokePrefixRoute,
  ...revokeRoutes,
  leasesRoute,
  leasesTidyRoute,
  revokeForceRoute,
  revokePrefixRoute,
];
