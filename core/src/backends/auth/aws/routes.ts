/** Every endpoint of the aws auth method. */

import type { Route } from '../../../model/logical/context.ts';
import { accessListRoutes } from './access-list.ts';
import { certificateRoute, certificatesRoute } from './certificates.ts';
import { clientRoute } from './client-config.ts';
import { denyListRoutes } from './deny-list.ts';
import { identityRoute } from './identity-config.ts';
import { loginRoute } from './login.ts';
import { roleTagRoute } from './role-tag.ts';
import { roleRoute, rolesRoutes } from './roles.ts';
import { rotateRootRoute } from './rotate-root.ts';
import { stsRoleRoute, stsRolesRoute } from './sts-roles.ts';
import { tidyRoutes } from './tidy.ts';

export const awsAuthRoutes: readonly Route[] = [
  clientRoute,
  rotateRootRoute,
  identityRoute,
  certificatesRoute,
  certificateRoute,
  stsRolesRoute,
  stsRoleRoute,
  ...rolesRoutes,
  roleRoute,
  roleTagRoute,
  loginRoute,
  ...accessListRoutes,
  ...denyListRoutes,
  ...tidyRoutes,
];
