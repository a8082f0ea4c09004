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
import { enforcementRoutes } from './mfa/enforcement.ts';
import { enrollmentRoutes } from './mfa/enrollment.ts';
import { methodRoutes } from './mfa/method.ts';
import { oidcConfigRoute } from './oidc/config.ts';
import { oidcIntrospectRoute } from './oidc/introspect.ts';
import { oidcKeyRotateRoute, oidcKeyRoute, oidcKeysRoute } from './oidc/key.ts';
import { providerRoutes } from './oidc/provider/routes.ts';
import { oidcRoleRoute, oidcRolesRoute } from './oidc/role.ts';
import { oidcTokenRoute } from './oidc/token.ts';
import { oidcConfigurationRoute, oidcPublicKeysRoute } from './oidc/well-known.ts';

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
  ...enforcementRoutes,
  ...enrollmentRoutes,
  ...methodRoutes,
  ...oldAliasRoutes,
  oidcConfigRoute,
  oidcConfigurationRoute,
  oidcIntrospectRoute,
  oidcKeyRotateRoute,
  oidcKeyRoute,
  oidcKeysRoute,
  oidcPublicKeysRoute,
  oidcRoleRoute,
  oidcRolesRoute,
  oidcTokenRoute,
  ...providerRoutes,
];
