import type { Route } from '../../../model/logical/context.ts';
import { accessorsRoute } from './accessors.ts';
import { createRoutes } from './create.ts';
import { lookupRoutes } from './lookup.ts';
import { renewRoutes } from './renew.ts';
import { revokeRoutes } from './revoke.ts';
import { roleRoute, rolesRoute } from './roles.ts';
import { tidyRoute } from './tidy.ts';

export const tokenRoutes: readonly Route[] = [
  ...createRoutes,
  ...lookupRoutes,
  ...renewRoutes,
  ...revokeRoutes,
  accessorsRoute,
  rolesRoute,
  roleRoute,
  tidyRoute,
];
