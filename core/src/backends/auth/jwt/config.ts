/** The configuration as it is stored: `config` in the mount's own storage. It defines whose tokens are accepted. */

import { jwtConfig } from '@holdfast/api/endpoints/jwt';
import { objectOf } from '@holdfast/api/values';
import { badRequest } from '../../../base/refusal.ts';
import { computed, type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { baseUrl } from '../jose/base-url.ts';
import { certificatesIn } from '../jose/pem.ts';
import type { DocumentSource } from '../jose/published.ts';
import { shownProvider } from './provider.ts';

const field = rowsOf(jwtConfig.fields);

export const CONFIG_FIELDS = {
  discoveryUrl: field('oidc_discovery_url', { vault: SAME }),
  discoveryCaPem: field('oidc_discovery_ca_pem', { vault: SAME }),
  clientId: field('oidc_client_id', { vault: SAME }),
  clientSecret: field('oidc_client_secret', { vault: SAME }),
  responseMode: field('oidc_response_mode', { vault: SAME }),
  responseTypes: field('oidc_response_types', { vault: SAME }),
  jwksUrl: field('jwks_url', { vault: SAME }),
  jwksCaPem: field('jwks_ca_pem', { vault: SAME }),
  jwksPairs: field('jwks_pairs', { default: [], parse: pairsOf }),
  publicKeys: field('jwt_validation_pubkeys', { vault: SAME }),
  /** Empty allows every algorithm, but only RS256 for browser logins. */
  algorithms: field('jwt_supported_algs', { vault: SAME }),
  boundIssuer: field('bound_issuer', { vault: SAME }),
  defaultRole: field('default_role', { vault: SAME, parse: (name) => name.toLowerCase() }),
  providerConfig: field('provider_config', { vault: SAME, show: shownProvider }),
  /** Set if `providerConfig` makes logins query the issuer's user directory (Entra ID or Google Workspace). */
  usesDirectory: computed<true | undefined>(),
  namespaceInState: field('namespace_in_state', { vault: SAME, default: true }),
};

export type Config = Entry<typeof CONFIG_FIELDS>;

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

function pairsOf(given: unknown): readonly JwksPair[] {
  const pairs = Array.isArray(given) ? given.map(objectOf) : [{}];
  return pairs.map(({ jwks_url: url, jwks_ca_pem: caPem = '' }) => {
    if (typeof url === 'string' && typeof caPem === 'string') return { jwks_url: url, jwks_ca_pem: caPem };
    throw badRequest(
      'invalid jwks_pairs: jwks_pairs must be provided as a list of json objects with the fields jwks_url and jwks_ca_pem',
    );
  });
}
