/** identity/oidc/scope. */

import { identityOidcScope, identityOidcScopes } from '@holdfast/api/endpoints/identity-oidc-provider';
import { badRequest } from '../../../../../base/refusal.ts';
import { stepMeter } from '../../../../../base/step-meter.ts';
import { type Route, route } from '../../../../../model/logical/context.ts';
import { shownFields, withGiven } from '../../../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../../../model/logical/request.ts';
import { putJson } from '../../../../../storage/barrier/json-entry.ts';
import { checkClaims } from '../claims.ts';
import { checkUnused } from '../named-key.ts';
import { OPENID_SCOPE, providers, SCOPE_FIELDS, scopes } from './entries.ts';

export const scopeRoutes: readonly Route[] = [
  route(identityOidcScopes, {
    list: async ({ tx }) => ({ data: { keys: await scopes.names(tx) } }),
  }),
  route(
    identityOidcScope,
    {
      read: async ({ tx, fields }) => {
        const scope = await scopes.get(tx, fields.name);
        return scope === undefined ? {} : { data: shownFields(SCOPE_FIELDS, scope) };
      },
      update: async ({ tx, env, fields, request }) => {
        const { name } = fields;
        if (name === OPENID_SCOPE) throw badRequest(`the "${name}" scope name is reserved`);
        const scope = withGiven(SCOPE_FIELDS, await scopes.get(tx, name), { fields });
        checkClaims(scope.template, env.clock.now(), stepMeter(request.charge));
        putJson(tx, scopes.prefix + name, scope);
        return NO_CONTENT;
      },
      delete: async ({ tx, env, fields: { name } }) => {
        const users = (await providers.all(tx, env)).flatMap(([user, provider]) =>
          provider.scopes.includes(name) ? [user] : [],
        );
        checkUnused('scope', name, 'provider', users);
        tx.delete(scopes.prefix + name);
        return NO_CONTENT;
      },
    },
    async ({ tx, fields }) => (await scopes.get(tx, fields.name)) !== undefined,
  ),
];
