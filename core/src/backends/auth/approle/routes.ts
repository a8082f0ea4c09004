/** Every endpoint of the approle auth method. */
import type { Route } from '../../../model/logical/context.ts';
import { loginRoute } from './login.ts';
import {
  bindSecretIdRoute,
  boundCidrListRoute,
  localSecretIdsRoute,
  periodRoute,
  policiesRoute,
  roleIdRoute,
  secretIdBoundCidrsRoute,
  secretIdNumUsesRoute,
  secretIdTtlRoute,
  tokenBoundCidrsRoute,
  tokenMaxTtlRoute,
  tokenNumUsesRoute,
  tokenTtlRoute,
} from './role-options.ts';
import { roleRoute, rolesRoute } from './roles.ts';
import {
  accessorDestroyRoute,
  accessorLookupRoute,
  customSecretIdRoute,
  destroyRoute,
  lookupRoute,
  secretIdRoute,
} from './secret-ids.ts';
import { tidyRoute } from './tidy.ts';

export const approleRoutes: readonly Route[] = [
  rolesRoute,
  roleRoute,
  roleIdRoute,
  policiesRoute,
  periodRoute,
  bindSecretIdRoute,
  boundCidrListRoute,
  secretIdBoundCidrsRoute,
  secretIdNumUsesRoute,
  secretIdTtlRoute,
  tokenBoundCidrsRoute,
  tokenNumUsesRoute,
  tokenTtlRoute,
  tokenMaxTtlRoute,
  localSecretIdsRoute,
  secretIdRoute,
  customSecretIdRoute,
  lookupRoute,
  destroyRoute,
  accessorLookupRoute,
  accessorDestroyRoute,
  tidyRoute,
  loginRoute,
];
