/** Every endpoint of the OIDC provider. */
import type { Route } from '../../../../../model/logical/context.ts';
import { assignmentRoutes } from './assignment.ts';
import { authorizeRoutes } from './authorize.ts';
import { clientRoutes } from './client.ts';
import { providerEntryRoutes } from './provider.ts';
import { scopeRoutes } from './scope.ts';
import { tokenRoute } from './token.ts';
import { userinfoRoute } from './userinfo.ts';
import { wellKnownRoutes } from './well-known.ts';

export const providerRoutes: readonly Route[] = [
  ...assignmentRoutes,
  ...authorizeRoutes,
  ...clientRoutes,
  ...wellKnownRoutes,
  ...providerEntryRoutes,
  ...scopeRoutes,
  tokenRoute,
  userinfoRoute,
];
