/** identity/oidc/assignment. */

import {
  identityOidcAssignment,
  identityOidcAssignments,
} from '@holdfast/api/endpoints/identity-oidc-provider';
import { badRequest } from '../../../../../base/refusal.ts';
import { type Route, route } from '../../../../../model/logical/context.ts';
import { shownFields, withGiven } from '../../../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../../../model/logical/request.ts';
import type { TemplateIdentity } from '../../../../../model/policy/template.ts';
import { putJson } from '../../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../../storage/barrier/store.ts';
import { checkUnused } from '../named-key.ts';
import { ALLOW_ALL, ASSIGNMENT_FIELDS, assignments, type Client, clients } from './entries.ts';

export const assignmentRoutes: readonly Route[] = [
  route(identityOidcAssignments, {
    list: async ({ tx }) => ({ data: { keys: await assignments.names(tx) } }),
  }),
  route(
    identityOidcAssignment,
    {
      read: async ({ tx, fields }) => {
        const found = await assignments.get(tx, fields.name);
        return found === undefined ? {} : { data: shownFields(ASSIGNMENT_FIELDS, found) };
      },
      update: async ({ tx, fields }) => {
        const { name } = fields;
        if (name === ALLOW_ALL) throw badRequest(`modification of assignment "${name}" not allowed`);
        const before = await assignments.get(tx, name);
        putJson(tx, assignments.prefix + name, withGiven(ASSIGNMENT_FIELDS, before, { fields }));
        return NO_CONTENT;
      },
      delete: async ({ tx, env, fields: { name } }) => {
        if (name === ALLOW_ALL) throw badRequest(`deletion of assignment "${name}" not allowed`);
        const users = (await clients.all(tx, env)).flatMap(([user, client]) =>
          client.assignments.includes(name) ? [user] : [],
        );
        checkUnused('assignment', name, 'client', users);
        tx.delete(assignments.prefix + name);
        return NO_CONTENT;
      },
    },
    async ({ tx, fields }) => (await assignments.get(tx, fields.name)) !== undefined,
  ),
];

/** Whether the entity may log in to the client. A "*" in an ordinary assignment matches nobody, as in Vault. */
export async function isAssigned(
  tx: ReadTx,
  client: Client,
  { entity, groups }: TemplateIdentity,
): Promise<boolean> {
  if (client.assignments.includes(ALLOW_ALL)) return true;
  const groupIds = new Set(groups.map(({ id }) => id));
  for (const name of client.assignments) {
    const assignment = await assignments.get(tx, name);
    if (assignment?.entityIds.includes(entity.id) || assignment?.groupIds.some((id) => groupIds.has(id)))
      return true;
  }
  return false;
}
