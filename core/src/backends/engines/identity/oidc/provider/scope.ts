/** identity/oidc/scope. */

import { identityOidcScope, identityOidcScopes } from '@holdfast/api/endpoints/identity-oidc-provider';
import { badRequest } from '../../../../../base/refusal.ts';
import { stepMeter } from '../../../../../base/step-meter.ts';
import { type Route, route } from '../../../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../../../model/logical/request.ts';
import { putJson } from '../../../../../storage/barrier/json-entry.ts';
import { checkClaims, plainTemplate } from '../claims.ts';
import { checkUnused } from '../named-key.ts';
import { OPENID_SCOPE, providers, type Scope, scopes } from './entries.ts';

export const scopeRoutes: readonly Route[] = [
  route(identityOidcScopes, {
    list: async ({ tx }) => ({ data: { keys: await scopes.names(tx) } }),
  }),
  route(
    identityOidcScope,
    {
      read: async ({ tx, fields }) => {
        const scope = await scopes.get(tx, fields.name);
        return scope === undefined
          ? {}
          : { data: { description: scope.description, template: scope.template } };
      },
      update: async ({ tx, env, fields, request }) => {
        const { name } = fields;
        if (name === OPENID_SCOPE) throw badRequest(`the "${name}" scope name is reserved`);
        const before = await scopes.get(tx, name);
        const template = plainTemplate(fields.template ?? before?.template ?? '');
        checkClaims(template, env.clock.now(), stepMeter(request.charge));
        const description = fields.description ?? before?.description ?? '';
        putJson(tx, scopes.prefix + name, { template, description } satisfies Scope);
        return NO_CONTENT;
      },
      delete: async ({ tx, env, fields: { name } }) => {
        const users = (await providers.all(tx, env)).filter(([, provider]) => provider.scopes.includes(name));
        checkUnused(
          'scope',
          name,
          'provider',
          users.map(([user]) => user),
        );
        tx.delete(scopes.prefix + name);
        return NO_CONTENT;
      },
    },
    async ({ tx, fields }) => (await scopes.get(tx, fields.name)) !== undefined,
  ),
];
