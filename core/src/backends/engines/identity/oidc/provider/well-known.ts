/** identity/oidc/provider/{name}/.well-known/openid-configuration and keys, which clients read without a token. */
import {
  identityOidcProviderConfiguration,
  identityOidcProviderKeys,
} from '@holdfast/api/endpoints/identity-oidc-provider';
import { type Context, type Route, route } from '../../../../../model/logical/context.ts';
import { ALGORITHMS, getNamedKey, listNamedKeys, publicKeys, usersOfKey } from '../named-key.ts';
import { asSet, clientById, OPENID_SCOPE, type Provider, providers, readEach } from './entries.ts';
import { providerUrls } from './provider.ts';

export const wellKnownRoutes: readonly Route[] = [
  route(identityOidcProviderConfiguration, {
    read: async (call) => {
      const { tx, fields } = call;
      const provider = await providers.get(tx, fields.name);
      if (provider === undefined) return {};
      const urls = await providerUrls(tx, call, fields.name, provider);
      return {
        bare: {
          issuer: urls.issuer,
          jwks_uri: urls.keys,
          authorization_endpoint: urls.authorization,
          token_endpoint: urls.token,
          userinfo_endpoint: urls.userinfo,
          request_parameter_supported: false,
          request_uri_parameter_supported: false,
          id_token_signing_alg_values_supported: Object.keys(ALGORITHMS),
          response_types_supported: ['code'],
          scopes_supported: [...provider.scopes, OPENID_SCOPE],
          claims_supported: [],
          subject_types_supported: ['public'],
          grant_types_supported: ['authorization_code'],
          token_endpoint_auth_methods_supported: ['none', 'client_secret_basic', 'client_secret_post'],
          code_challenge_methods_supported: ['plain', 'S256'],
        },
        headers: { 'cache-control': 'max-age=3600' },
      };
    },
  }),
  route(identityOidcProviderKeys, {
    read: async (call) => {
      const { tx, env, fields } = call;
      const provider = await providers.get(tx, fields.name);
      if (provider === undefined) return {};
      const keys = await readEach(env, await keyNames(call, provider), async (name) => {
        const key = await getNamedKey(tx, name);
        return key === undefined ? [] : publicKeys(key, env.clock.now());
      });
      return { bare: { keys: keys.flat() } };
    },
  }),
];

/** The keys of the clients that the provider allows. */
async function keyNames(
  { tx, env }: Pick<Context, 'tx' | 'env'>,
  { allowedClientIds }: Provider,
): Promise<readonly string[]> {
  const ifUsed = async (key: string) => ((await usersOfKey(tx, 'client', key, 1)).length > 0 ? key : '');
  return asSet(
    allowedClientIds.includes('*')
      ? await readEach(env, await listNamedKeys(tx), ifUsed)
      : await readEach(env, allowedClientIds, async (id) => (await clientById(tx, id))?.key ?? ''),
  );
}
