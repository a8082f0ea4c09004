/** Every endpoint of the identity store. */

import type { Route } from '../../../model/logical/context.ts';
import {
  entityBatchDeleteRoute,
  entityIdRoute,
  entityIdsRoute,
  entityNameRoute,
  entityNamesRoute,
  entityRoute,
} from './entity.ts';
import { entityAliasIdRoute, entityAliasIdsRoute, entityAliasRoute, oldAliasRoutes } from './entity-alias.ts';
import { entityMergeRoute } from './entity-merge.ts';
import { groupIdRoute, groupIdsRoute, groupNameRoute, groupNamesRoute, groupRoute } from './group.ts';
import { groupAliasIdRoute, groupAliasIdsRoute, groupAliasRoute } from './group-alias.ts';
import { lookupEntityRoute, lookupGroupRoute } from './lookup.ts';
import { mfaRoutes } from './mfa/routes.ts';
import { providerRoutes } from './oidc/provider/routes.ts';
import { oidcRoutes } from './oidc/routes.ts';

export const identityRoutes: readonly Route[] = [
  entityAliasIdRoute,
  entityAliasIdsRoute,
  entityAliasRoute,
  entityBatchDeleteRoute,
  entityIdRoute,
  entityIdsRoute,
  entityMergeRoute,
  entityNameRoute,
  entityNamesRoute,
  entityRoute,
  groupAliasIdRoute,
  groupAliasIdsRoute,
  groupAliasRoute,
  groupIdRoute,
  groupIdsRoute,
  groupNameRoute,
  groupNamesRoute,
  groupRoute,
  lookupEntityRoute,
  lookupGroupRoute,
  ...mfaRoutes,
  ...oldAliasRoutes,
  ...oidcRoutes,
  ...providerRoutes,
];
