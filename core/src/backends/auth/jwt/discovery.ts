/** What an issuer says of itself (OpenID Connect Discovery 1.0). */
import { redactedUrl } from '../../../base/outside.ts';
import { Fault } from '../../../base/refusal.ts';
import { type Asking, membersOf } from '../jose/answer.ts';
import { baseUrl } from '../jose/base-url.ts';
import { type Page, published } from '../jose/published.ts';
import { DISCOVERY_PATH } from './config.ts';

export type Discovery = {
  /** As tokens name it. */
  readonly issuer: string;
  readonly keys: Page;
  readonly authorizationEndpoint: string;
  readonly tokenEndpoint: string;
  /** '' when there is none. */
  readonly userinfoEndpoint: string;
  /** How clients prove themselves at the token endpoint; empty leaves it to the standard. */
  readonly clientProofs: readonly unknown[];
};

const documents = published((document, { url, caPem }): Discovery => {
  const members = membersOf(document);
  const text = (name: string) => (typeof members[name] === 'string' ? members[name] : '');
  const issuer = text('issuer');
  const asked = url.slice(0, -DISCOVERY_PATH.length);
  // Another's document must not speak for this issuer. The `user:password@` of the URL is no part of its name.
  if (![asked, asked.replace(/^(\w+:\/\/)[^/?#]*@/, '$1')].includes(baseUrl(issuer))) {
    throw new Fault(
      `issuer did not match the returned issuer, expected "${redactedUrl(asked)}" got "${redactedUrl(issuer)}"`,
    );
  }
  if (text('jwks_uri') === '')
    throw new Fault(`the discovery document of ${redactedUrl(issuer)} has no jwks_uri`);
  const proofs = members['token_endpoint_auth_methods_supported'];
  return {
    issuer,
    keys: { url: text('jwks_uri'), caPem },
    authorizationEndpoint: text('authorization_endpoint'),
    tokenEndpoint: text('token_endpoint'),
    userinfoEndpoint: text('userinfo_endpoint'),
    clientProofs: Array.isArray(proofs) ? proofs : [],
  };
});

/** What the issuer at `url` says. Throws Fault with why it is not known. */
export function discover(external: Asking, { url, caPem }: Page): Promise<Discovery> {
  return documents.current(external, { url: url + DISCOVERY_PATH, caPem });
}

/** The same, asked for now. */
export function discoverNow(external: Asking, { url, caPem }: Page): Promise<Discovery> {
  return documents.fetched(external, { url: url + DISCOVERY_PATH, caPem });
}
