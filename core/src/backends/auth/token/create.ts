/** auth/token/create, create-orphan and create/{role_name}. */
import { tokenCreate, tokenCreateOrphan, tokenCreateWithRole } from '@holdfast/api/endpoints/auth-token';
import { badRequest } from '../../../base/refusal.ts';
import { type Route, route } from '../../../model/logical/context.ts';
import { issueToken } from './issue.ts';
import { getRole } from './role.ts';

export const createRoutes: readonly Route[] = [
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
