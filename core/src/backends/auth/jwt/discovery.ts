/** An issuer's discovery document (OpenID Connect Discovery 1.0). */
import { objectOf } from '@holdfast/api/values';
import { redactedUrl } from '../../../base/outside.ts';
import { Fault } from '../../../base/refusal.ts';
import { baseUrl } from '../jose/base-url.ts';
import type { FetchContext } from '../jose/fetch.ts';
import { type DocumentSource, documentCache } from '../jose/published.ts';
import { DISCOVERY_PATH } from './config.ts';

export type Discovery = {
  /** As tokens name it. */
  readonly issuer: string;
  readonly keys: DocumentSource;
  readonly authorizationEndpoint: string;
  readonly tokenEndpoint: string;
  /** '' when there is none. */
  readonly userinfoEndpoint: string;
  /** The client authentication methods of the token endpoint. Empty means the standard's default. */
  readonly clientProofs: readonly unknown[];
};

const documents = documentCache((document, { url, caPem }): Discovery => {
  const fields = objectOf(document);
  const text = (name: string) => (typeof fields[name] === 'string' ? fields[name] : '');
  const issuer = text('issuer');
  const requested = url.slice(0, -DISCOVERY_PATH.length);
  // Reject a document that names another issuer. The URL's `user:password@` is not part of the issuer's name.
  if (![requested, requested.replace(/^(\w+:\/\/)[^/?#]*@/, '$1')].includes(baseUrl(issuer))) {
    throw new Fault(
      `issuer did not match the returned issuer, expected "${redactedUrl(requested)}" got "${redactedUrl(issuer)}"`,
    );
  }
  if (text('jwks_uri') === '')
    throw new Fault(`the discovery document of ${redactedUrl(issuer)} has no jwks_uri`);
  const authMethods = fields['token_endpoint_auth_methods_supported'];
  return {
    issuer,
    keys: { url: text('jwks_uri'), caPem },
    authorizationEndpoint: text('authorization_endpoint'),
    tokenEndpoint: text('token_endpoint'),
    userinfoEndpoint: text('userinfo_endpoint'),
    clientProofs: Array.isArray(authMethods) ? authMethods : [],
  };
});

/** Returns the discovery document of the issuer at `url`, cached. Throws Fault with the reason on failure. */
export function discover(external: FetchContext, { url, caPem }: DocumentSource): Promise<Discovery> {
  return documents.current(external, { url: url + DISCOVERY_PATH, caPem });
}

/** Like `discover`, but bypasses the cache. */
export function discoverNow(external: FetchContext, { url, caPem }: DocumentSource): Promise<Discovery> {
  return documents.fetched(external, { url: url + DISCOVERY_PATH, caPem });
}
