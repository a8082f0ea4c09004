import {
  tokenAccessors,
  tokenCreate,
  tokenCreateOrphan,
  tokenCreateWithRole,
  tokenTidy,
} from '@holdfast/api/endpoints/auth-token';
import { badRequest } from '../../../base/refusal.ts';
import { startTidy } from '../../../model/leases/tidy.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { pageOf } from '../../../model/logical/page.ts';
import type { Response } from '../../../model/logical/request.ts';
import { listAccessors } from '../../../model/tokens/lookup.ts';
import { issueToken } from './issue.ts';
import { lookupRoutes } from './lookup.ts';
import { renewRoutes } from './renew.ts';
import { revokeRoutes } from './revoke.ts';
import { getRole } from './role.ts';
import { roleRoute, rolesRoute } from './roles.ts';

async function list(call: Context<typeof tokenAccessors>): Promise<Response> {
  return { data: { keys: await listAccessors(call.tx, pageOf(call.fields)) } };
}

/** LIST auth/token/accessors. */
const accessorsRoute = route(tokenAccessors, { list });

/** auth/token/create, create-orphan and create/{role_name}. */
const createRoutes: readonly Route[] = [
  route(tokenCreate, {
    update: (call) => issueToken(call, { orphan: false, role: undefined }),
  }),
  route(tokenCreateOrphan, {
    update: (call) => issueToken(call, { orphan: true, role: undefined }),
  }),
  route(tokenCreateWithRole, {
    async update(call) {
      const role = await getRole(call.tx, call.fields.role_name);
      if (role === undefined) throw badRequest(`unknown role ${call.fields.role_name}`);
      return issueToken(call, { orphan: false, role });
    },
  }),
];

/** auth/token/tidy. */
const tidyRoute = route(tokenTidy, {
  update: ({ tx }) => startTidy(tx),
});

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
