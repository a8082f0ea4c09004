/** identity/oidc/.well-known/openid-configuration and keys, which services read without a token. */
import { identityOidcConfiguration, identityOidcPublicKeys } from '@holdfast/api/endpoints/identity-oidc';
import type { Entropy } from '../../../../base/env.ts';
import { type Route, route } from '../../../../model/logical/context.ts';
import { identityTokenUrls } from './config.ts';
import { ALGORITHMS } from './named-key.ts';
import { publishedKeys } from './published-keys.ts';

export const oidcWellKnownRoutes: readonly Route[] = [
  route(identityOidcConfiguration, {
    read: async ({ tx, ...here }) => {
      const { issuer, keys } = await identityTokenUrls(tx, here);
      return {
        bare: {
          issuer,
          jwks_uri: keys,
          response_types_supported: ['id_token'],
          subject_types_supported: ['public'],
          id_token_signing_alg_values_supported: Object.keys(ALGORITHMS),
        },
        headers: { 'cache-control': 'max-age=3600' },
      };
    },
  }),
  route(identityOidcPublicKeys, {
    read: async ({ tx, env }) => {
      const { keys, keptMsMax } = await publishedKeys(tx, env.clock.now());
      if (keptMsMax === undefined) return { bare: { keys } };
      const seconds = Math.floor((jitter(env.entropy) * keptMsMax) / 1000);
      return { bare: { keys }, headers: { 'cache-control': `max-age=${seconds}` } };
    },
  }),
];

/** Returns a jitter factor from 0 to 1, so that services which fetch together do not refetch together. */
function jitter(entropy: Entropy): number {
  const [high = 0, low = 0] = entropy.bytes(2);
  return (high * 256 + low) / 65_536;
}
