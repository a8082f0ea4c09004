/** Every endpoint of the kubernetes auth method. */
import type { Route } from '../../../model/logical/context.ts';
import { configRoute } from './config.ts';
import { loginRoute } from './login.ts';
import { roleRoute, rolesRoute } from './roles.ts';

export const kubernetesRoutes: readonly Route[] = [configRoute, rolesRoute, roleRoute, loginRoute];
