/** Every endpoint of the cert auth method. */
import type { Route } from '../../../model/logical/context.ts';
import { configRoute } from './config.ts';
import { loginRoute } from './login.ts';
import { listRoute, listsRoute } from './revocation-lists.ts';
import { roleRoute, rolesRoute } from './roles.ts';

export const certRoutes: readonly Route[] = [
  configRoute,
  rolesRoute,
  roleRoute,
  listsRoute,
  listRoute,
  loginRoute,
];
