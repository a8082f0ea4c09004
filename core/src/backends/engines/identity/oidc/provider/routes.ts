/** Every endpoint of the OIDC provider. */
import type { Route } from '../../../../../model/logical/context.ts';
import { assignmentRoute, assignmentsRoute } from './assignment.ts';
import { authorizeRoute, checkRedirectRoute } from './authorize.ts';
import { clientRoute, clientsRoute } from './client.ts';
import { providerRoute, providersRoute } from './provider.ts';
import { scopeRoute, scopesRoute } from './scope.ts';
import { tokenRoute } from './token.ts';
import { userinfoRoute } from './userinfo.ts';
import { configurationRoute, keysRoute } from './well-known.ts';

export const providerRoutes: readonly Route[] = [
  assignmentRoute,
  assignmentsRoute,
  authorizeRoute,
  checkRedirectRoute,
  clientRoute,
  clientsRoute,
  configurationRoute,
  keysRoute,
  providerRoute,
  providersRoute,
  scopeRoute,
  scopesRoute,
  tokenRoute,
  userinfoRoute,
];
