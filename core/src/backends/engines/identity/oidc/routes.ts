/** Every endpoint of identity tokens. */
import type { Route } from '../../../../model/logical/context.ts';
import { oidcConfigRoute } from './config.ts';
import { oidcIntrospectRoute } from './introspect.ts';
import { oidcKeyRotateRoute, oidcKeyRoute, oidcKeysRoute } from './key.ts';
import { oidcRoleRoute, oidcRolesRoute } from './role.ts';
import { oidcTokenRoute } from './token.ts';
import { oidcConfigurationRoute, oidcPublicKeysRoute } from './well-known.ts';

export const oidcRoutes: readonly Route[] = [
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
];
