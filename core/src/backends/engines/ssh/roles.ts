/** <mount>/roles, <mount>/roles/<name> and <mount>/config/zeroaddress. */
import { sshRole, sshRoles, sshZeroAddress } from '@holdfast/api/endpoints/ssh';
import type { Env } from '../../../base/env.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { deleting, type Route, route } from '../../../model/logical/context.ts';
import { type Page, pageOf } from '../../../model/logical/page.ts';
import { type Json, NO_CONTENT } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { accountName } from '../account-name.ts';
import { getRole, ROLES, type Role, roleOf, ZERO_ADDRESS, zeroAddressRoles } from './role.ts';

/** Yields the roles with their names, letting other requests run in between. */
export async function* eachRole(
  view: ReadTx,
  env: Env,
  page: Page = {},
): AsyncGenerator<readonly [string, Role]> {
  const pace = paceOf(env);
  for (const name of await view.list(ROLES, page)) {
    const role = await getRole(view, name);
    if (role !== undefined) yield [name, role];
    await pace();
  }
}

export const roleRoutes: readonly Route[] = [
  route(sshRoles, {
    async list({ view, env, fields }) {
      const rows = new Map<string, Json>();
      for await (const [name, { key_type }] of eachRole(view, env, pageOf(fields)))
        rows.set(name, { key_type });
      return { data: { key_info: Object.fromEntries(rows), keys: [...rows.keys()] } };
    },
  }),
  route(sshRole, {
    async read({ view, fields }) {
      const role = await getRole(view, fields.role);
      return role === undefined ? {} : { data: role };
    },
    async update({ view, fields }) {
      putJson(view, ROLES + accountName(fields.role), roleOf(fields));
      return NO_CONTENT;
    },
    async delete({ view, fields }) {
      view.delete(ROLES + accountName(fields.role));
      // A later role of this name must not inherit the zero-address setting.
      const unbound = await zeroAddressRoles(view);
      if (unbound?.includes(fields.role))
        putJson(
          view,
          ZERO_ADDRESS,
          unbound.filter((name) => name !== fields.role),
        );
      return NO_CONTENT;
    },
  }),
  route(sshZeroAddress, {
    async read({ view }) {
      const roles = await zeroAddressRoles(view);
      return roles === undefined ? {} : { data: { roles } };
    },
    async update({ view, fields: { roles = [] } }) {
      if (roles.length === 0) throw badRequest('Missing roles');
      const known = new Set(await view.list(ROLES));
      const unknown = roles.find((name) => !known.has(name));
      if (unknown !== undefined) throw badRequest(`Role "${unknown}" does not exist`);
      putJson(view, ZERO_ADDRESS, roles);
      return NO_CONTENT;
    },
    delete: deleting(() => ZERO_ADDRESS),
  }),
];
