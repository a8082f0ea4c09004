/** Every endpoint of the github auth method. */
import type { Route } from '../../../model/logical/context.ts';
import { configRoute } from './config.ts';
import { loginRoute } from './login.ts';
import { mappingRoutes } from './mappings.ts';

export const githubRoutes: readonly Route[] = [configRoute, ...mappingRoutes, loginRoute];
