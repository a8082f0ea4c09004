/** Every endpoint of the identity store. */

import type { Route } from '../../../model/logical/context.ts';
import { entityRoutes } from './entity.ts';
import { entityAliasRoutes } from './entity-alias.ts';
import { entityMergeRoute } from './entity-merge.ts';
import { groupRoutes } from './group.ts';
import { groupAliasRoutes } from './group-alias.ts';
import { lookupRoutes } from './lookup.ts';
import { enforcementRoutes } from './mfa/enforcement.ts';
import { enrollmentRoutes } from './mfa/enrollment.ts';
import { methodRoutes } from './mfa/method.ts';
import { oidcConfigRoute } from './oidc/config.ts';
import { oidcIntrospectRoute } from './oidc/introspect.ts';
import { oidcKeyRoutes } from './oidc/key.ts';
import { assignmentRoutes } from './oidc/provider/assignment.ts';
import { authorizeRoutes } from './oidc/provider/authorize.ts';
import { clientRoutes } from './oidc/provider/client.ts';
import { providerEntryRoutes } from './oidc/provider/provider.ts';
import { scopeRoutes } from './oidc/provider/scope.ts';
import { tokenRoute } from './oidc/provider/token.ts';
import { userinfoRoute } from './oidc/provider/userinfo.ts';
import { wellKnownRoutes } from './oidc/provider/well-known.ts';
import { oidcRoleRoutes } from './oidc/role.ts';
import { oidcTokenRoute } from './oidc/token.ts';
import { oidcWellKnownRoutes } from './oidc/well-known.ts';

export const identityRoutes: readonly Route[] = [
  entityMergeRoute,
  ...entityRoutes,
  ...groupAliasRoutes,
  ...groupRoutes,
  ...lookupRoutes,
  ...enforcementRoutes,
  ...enrollmentRoutes,
  ...methodRoutes,
  ...entityAliasRoutes,
  oidcConfigRoute,
  ...oidcWellKnownRoutes,
  oidcIntrospectRoute,
  ...oidcKeyRoutes,
  ...oidcRoleRoutes,
  oidcTokenRoute,
  ...assignmentRoutes,
  ...authorizeRoutes,
  ...clientRoutes,
  ...wellKnownRoutes,
  ...providerEntryRoutes,
  ...scopeRoutes,
  tokenRoute,
  userinfoRoute,
];
