/** Every URL that identity tokens and OIDC providers publish. */
import { type Namespace, namespaceLabel, namespacePath } from '../../../../base/namespace.ts';

export type OidcUrls = {
  /** The `iss` claim. Discovery works below it. */
  readonly issuer: string;
  readonly keys: string;
  /** The next three exist only for a provider. This one is a page of the Web UI. */
  readonly authorization: string;
  readonly token: string;
  readonly userinfo: string;
};

/**
 * Returns the URLs of the OIDC provider `provider`, or without one those of identity tokens. `address` is the scheme, host and
 * port.
 */
export function oidcUrls(address: string, namespace: Namespace | undefined, provider?: string): OidcUrls {
  const path = provider === undefined ? 'identity/oidc' : `identity/oidc/provider/${provider}`;
  const issuer = `${address}/v1/${namespacePath(namespace)}${path}`;
  const query = namespace === undefined ? '' : `?namespace=${encodeURIComponent(namespaceLabel(namespace))}`;
  return {
    issuer,
    keys: `${issuer}/.well-known/keys`,
    authorization: `${address}/ui/vault/${path}/authorize${query}`,
    token: `${issuer}/token`,
    userinfo: `${issuer}/userinfo`,
  };
}
