import {
  tokenAccessors,
  tokenCreate,
  tokenCreateOrphan,
  tokenCreateWithRole,
  tokenTidy,
} from '@holdfast/api/endpoints/auth-token';
import { badRequest } from '../../../base/refusal.ts';
import { startTidy } from '../../../model/leases/tidy.ts';
import { type Route, route } from '../../../model/logical/context.ts';
import { pageOf } from '../../../model/logical/page.ts';
import { listAccessors } from '../../../model/tokens/lookup.ts';
import { issueToken } from './issue.ts';
import { lookupRoutes } from './lookup.ts';
import { renewRoutes } from './renew.ts';
import { revokeRoutes } from './revoke.ts';
import { getRole } from './role.ts';
import { roleRoutes } from './roles.ts';

export const tokenRoutes: readonly Route[] = [
  route(tokenCreate, { update: (call) => issueToken(call, { orphan: false, role: undefined }) }),
  route(tokenCreateOrphan, { update: (call) => issueToken(call, { orphan: true, role: undefined }) }),
  route(tokenCreateWithRole, {
    async update(call) {
      const role = await getRole(call.tx, call.fields.role_name);
      if (role === undefined) throw badRequest(`unknown role ${call.fields.role_name}`);
      return issueToken(call, { orphan: false, role });
    },
  }),
  ...lookupRoutes,
  ...renewRoutes,
  ...revokeRoutes,
  route(tokenAccessors, {
    list: async ({ tx, fields }) => ({ data: { keys: await listAccessors(tx, pageOf(fields)) } }),
  }),
  ...roleRoutes,
  route(tokenTidy, { update: ({ tx }) => startTidy(tx) }),
];
