/** identity/oidc/provider. */

import { identityOidcProvider, identityOidcProviders } from '@holdfast/api/endpoints/identity-oidc-provider';
import { badRequest } from '../../../../../base/refusal.ts';
import { type Context, type Route, route } from '../../../../../model/logical/context.ts';
import { shownFields, withGiven } from '../../../../../model/logical/field-table.ts';
import { type Json, NO_CONTENT, type Response, warnedWith200 } from '../../../../../model/logical/request.ts';
import { putJson } from '../../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../../storage/barrier/store.ts';
import { EMPTY_IDENTITY } from '../claims.ts';
import { clusterAddress, EXPLICIT_ISSUER, NO_ADDRESS, type NodeContext } from '../config.ts';
import { allowsClient } from '../named-key.ts';
import { type OidcUrls, oidcUrls } from '../urls.ts';
import {
  checkReferences,
  DEFAULT_PROVIDER,
  PROVIDER_FIELDS,
  type Provider,
  providers,
  scopes,
} from './entries.ts';
import { scopeClaims } from './scope-claims.ts';

export const providerEntryRoutes: readonly Route[] = [
  route(identityOidcProviders, {
    list: async (call) => {
      const { tx, env, fields } = call;
      const clientId = fields.allowed_client_id;
      const address = await clusterAddress(tx, call);
      const rows = (await providers.all(tx, env))
        .filter(([, provider]) => !clientId || allowsClient(provider, clientId))
        .map(([name, provider]) => [name, shown(tx, name, provider, address)] as const);
      return { data: { keys: rows.map(([name]) => name), key_info: Object.fromEntries(rows) } };
    },
  }),
  route(
    identityOidcProvider,
    {
      read: async (call) => {
        const { tx, fields, apiAddress } = call;
        const provider = await providers.get(tx, fields.name);
        if (provider === undefined) return {};
        const address = await clusterAddress(tx, call);
        const data = shown(tx, fields.name, provider, address);
        if (provider.issuer !== '') return { data };
        if (address === '') return { data, warnings: [NO_ADDRESS] };
        if (address === apiAddress) return { data };
        const warning = `The provider names ${address}, as before this node took over. Set "issuer" if that address does not lead here.`;
        return { data, warnings: [warning] };
      },
      update,
      delete: async ({ tx, fields: { name } }) => {
        if (name === DEFAULT_PROVIDER) throw badRequest(`deletion of OIDC provider "${name}" not allowed`);
        tx.delete(providers.prefix + name);
        return NO_CONTENT;
      },
    },
    async ({ tx, fields }) => (await providers.get(tx, fields.name)) !== undefined,
  ),
];

/** Returns the URLs of a provider. As in Vault, the issuer of identity/oidc/config does not apply to providers. */
export async function providerUrls(
  tx: ReadTx,
  here: NodeContext,
  name: string,
  provider: Provider,
): Promise<OidcUrls> {
  return oidcUrls(provider.issuer || (await clusterAddress(tx, here)), tx.namespace, name);
}

async function update(call: Context<typeof identityOidcProvider>): Promise<Response> {
  const { tx, fields } = call;
  const before = await providers.get(tx, fields.name);
  const scopeNames = new Set((fields.scopes_supported ?? before?.scopes ?? []).filter((name) => name !== ''));
  const provider = withGiven(PROVIDER_FIELDS, before, call);
  await checkReferences(call, 'scope', scopes, provider.scopes);
  putJson(tx, providers.prefix + fields.name, provider);
  const warnings = provider.issuer === '' ? [] : [EXPLICIT_ISSUER];
  const { conflict } = await scopeClaims(call, scopeNames, EMPTY_IDENTITY);
  if (conflict !== undefined) {
    warnings.push(
      `Found scope templates with conflicting top-level keys: conflict ${conflict}. ` +
        'This may result in an error if the scopes are requested in an OIDC Authentication Request.',
    );
  }
  return warnedWith200(warnings);
}

function shown(tx: ReadTx, name: string, provider: Provider, address: string): Json {
  const { issuer } = oidcUrls(provider.issuer || address, tx.namespace, name);
  return shownFields(PROVIDER_FIELDS, { ...provider, issuer });
}
