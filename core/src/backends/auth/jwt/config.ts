/** The configuration as it is stored: `config` in the mount's own storage. It defines whose tokens are accepted. */

import type { MountInstance } from '../../../model/logical/instance.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { baseUrl } from '../jose/base-url.ts';
import { certificatesIn } from '../jose/pem.ts';
import type { DocumentSource } from '../jose/published.ts';

export type Config = {
  readonly discoveryUrl: string;
  readonly discoveryCaPem: string;
  readonly clientId: string;
  /** Secret: never shown. */
  readonly clientSecret: string;
  readonly responseMode: string;
  readonly responseTypes: readonly string[];
  readonly jwksUrl: string;
  readonly jwksCaPem: string;
  readonly jwksPairs: readonly JwksPair[];
  readonly publicKeys: readonly string[];
  /** Empty allows every algorithm, but only RS256 for browser logins. */
  readonly algorithms: readonly string[];
  readonly boundIssuer: string;
  readonly defaultRole: string;
  readonly providerConfig: Json;
  /**
   * Set if `providerConfig` makes logins query the issuer's user directory (Entra ID or Google Workspace). Older servers cannot,
   * and the check for features that need a newer version looks for this field.
   */
  readonly usesDirectory?: true;
  readonly namespaceInState: boolean;
};

export type JwksPair = { readonly jwks_url: string; readonly jwks_ca_pem: string };

/** Where the keys of the issuer come from. */
export type KeySource =
  | { readonly kind: 'static'; readonly pems: readonly string[] }
  | { readonly kind: 'published'; readonly pages: readonly DocumentSource[] }
  | { readonly kind: 'discovered'; readonly issuer: DocumentSource };

export const CONFIG = 'config';
/** The path of the discovery document under an issuer's URL (OpenID Connect Discovery 1.0, section 4). */
export const DISCOVERY_PATH = '/.well-known/openid-configuration';

export function getConfig(view: ReadTx): Promise<Config | undefined> {
  return getFrozenJson<Config>(view, CONFIG);
}

export function putConfig(view: Tx, config: Config): void {
  putJson(view, CONFIG, config);
}

/** Returns where the configuration gets the issuer's keys: from PEM texts, from JWKS URLs, or by OIDC discovery. */
export function keySourceOf(instance: MountInstance, config: Config): KeySource {
  if (config.publicKeys.length > 0) return { kind: 'static', pems: config.publicKeys };
  if (config.discoveryUrl !== '') return { kind: 'discovered', issuer: issuerOf(instance, config) };
  const pairs = config.jwksPairs.map(({ jwks_url, jwks_ca_pem }) => pageAt(instance, jwks_url, jwks_ca_pem));
  return {
    kind: 'published',
    pages: pairs.length > 0 ? pairs : [pageAt(instance, config.jwksUrl, config.jwksCaPem)],
  };
}

/** Returns the issuer's URL. It may have been pasted with a trailing slash, or with the path of the discovery document. */
export function issuerOf(instance: MountInstance, { discoveryUrl, discoveryCaPem }: Config): DocumentSource {
  const url = baseUrl(discoveryUrl);
  const issuer = url.endsWith(DISCOVERY_PATH) ? baseUrl(url.slice(0, -DISCOVERY_PATH.length)) : url;
  return pageAt(instance, issuer, discoveryCaPem);
}

function pageAt(instance: MountInstance, url: string, caPem: string): DocumentSource {
  return { url: url.trim(), caPem: certificatesIn(instance, caPem) ?? '' };
}

/** Whether the mount is configured for browser logins. */
export function hasBrowserLogins({ discoveryUrl, clientId, clientSecret }: Config): boolean {
  return discoveryUrl !== '' && clientId !== '' && clientSecret !== '';
}
