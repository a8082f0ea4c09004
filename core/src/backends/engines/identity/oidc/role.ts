/** identity/oidc/role. */

import { identityOidcRole, identityOidcRoles } from '@holdfast/api/endpoints/identity-oidc';
import { base62 } from '../../../../base/ids.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { stepMeter } from '../../../../base/step-meter.ts';
import { type Context, type Route, route } from '../../../../model/logical/context.ts';
import { checkDuration } from '../../../../model/logical/duration.ts';
import { withExternalCall } from '../../../../model/logical/external-call.ts';
import { shownFields, withGiven } from '../../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { seconds } from '../../../accounts/schedule.ts';
import { checkPlainName } from '../name.ts';
import { checkClaims, plainTemplate } from './claims.ts';
import { ensurePairs, generatePairs, getNamedKey, lackingPairs, type NamedKey } from './named-key.ts';
import { deleteRole, getRole, listRoles, type OidcRole, putRole, ROLE_FIELDS } from './role-entry.ts';

const CLIENT_ID_LENGTH = 26;

export const oidcRoleRoutes: readonly Route[] = [
  route(identityOidcRoles, {
    list: async ({ tx }) => ({ data: { keys: await listRoles(tx) } }),
  }),
  route(
    identityOidcRole,
    {
      read: async ({ tx, fields }) => {
        const role = await getRole(tx, fields.name);
        return role === undefined ? {} : { data: shownFields(ROLE_FIELDS, role, seconds) };
      },
      update: withExternalCall({
        prepare: async (call) => lackingPairs((await changeOf(call)).key),
        call: generatePairs,
        handle: async (call, generated) => {
          const { before, role, key } = await changeOf(call);
          const { tx, env, fields } = call;
          ensurePairs(tx, role.key, key, generated, env.clock.now());
          const clientId = role.clientId || base62(env.entropy, CLIENT_ID_LENGTH);
          putRole(tx, fields.name, { ...role, clientId }, before);
          return NO_CONTENT;
        },
      }),
      delete: async ({ tx, fields }) => {
        const before = await getRole(tx, fields.name);
        if (before !== undefined) deleteRole(tx, fields.name, before);
        return NO_CONTENT;
      },
    },
    async ({ tx, fields }) => (await getRole(tx, fields.name)) !== undefined,
  ),
];

type Change = { readonly before: OidcRole | undefined; readonly role: OidcRole; readonly key: NamedKey };

/** Applies a write to a role, and returns it with the key that it names. Throws Refusal 400 if it is invalid. */
async function changeOf(call: Context<typeof identityOidcRole>): Promise<Change> {
  const { tx, env, fields, request } = call;
  checkPlainName(fields.name);
  const before = await getRole(tx, fields.name);
  const { key: keyName, template: given, ttlMs } = withGiven(ROLE_FIELDS, before, call);
  if (keyName === '') throw badRequest('the key parameter is required');
  const template = plainTemplate(given);
  checkClaims(template, env.clock.now(), stepMeter(request.charge));
  checkDuration('ttl', ttlMs);
  const key = await getNamedKey(tx, keyName);
  if (key === undefined) throw badRequest(`cannot find key "${keyName}"`);
  if (ttlMs > key.verificationTtlMs) {
    throw badRequest(
      "a role's token ttl cannot be longer than the verification_ttl of the key it references",
    );
  }
  const clientId = fields.client_id || (before?.clientId ?? '');
  return { before, role: { key: keyName, template, ttlMs, clientId }, key };
}
