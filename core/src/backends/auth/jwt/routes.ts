/** Every endpoint of the jwt auth method, which serves mounts of type oidc too. */
import type { Route } from '../../../model/logical/context.ts';
import { configRoute } from './configuration.ts';
import { loginRoute } from './login.ts';
import { authUrlRoute } from './oidc/auth-url.ts';
import { callbackRoute } from './oidc/callback.ts';
import { roleRoute, rolesRoute } from './roles.ts';

export const jwtRoutes: readonly Route[] = [
  configRoute,
  rolesRoute,
  roleRoute,
  loginRoute,
  authUrlRoute,
  callbackRoute,
];
