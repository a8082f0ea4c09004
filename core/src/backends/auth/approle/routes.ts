/** Every endpoint of the approle auth method. */
import type { Route } from '../../../model/logical/context.ts';
import { loginRoute } from './login.ts';
import { roleOptionRoutes } from './role-options.ts';
import { roleRoute, rolesRoute } from './roles.ts';
import { secretIdRoutes } from './secret-ids.ts';
import { tidyRoute } from './tidy.ts';

export const approleRoutes: readonly Route[] = [
  rolesRoute,
  roleRoute,
  ...roleOptionRoutes,
  ...secretIdRoutes,
  tidyRoute,
  loginRoute,
];
