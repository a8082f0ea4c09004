/**
 * identity/oidc/config, and the default issuer address of identity tokens. Without a configured issuer, tokens name the API
 * address of the first node that issued one. That address is stored as `first`, so that it stays the same when another node takes
 * over.
 */

import { identityOidcConfig } from '@holdfast/api/endpoints/identity-oidc';
import { badRequest } from '../../../../base/refusal.ts';
import { localKey } from '../../../../model/identity/keys.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import { isSetReadOnly } from '../../../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import { type OidcUrls, oidcUrls } from './urls.ts';

export type Config = {
  readonly issuer: string;
  /** The node that first published the default issuer, and the address that it named. */
  readonly first?: { readonly node: string; readonly address: string };
};

export type NodeContext = Pick<Context, 'apiAddress' | 'node'>;

export const CONFIG_KEY = 'shared/identity/oidc/config';
/**
 * Where a cluster that has been a performance secondary stores its own `first`: by default each cluster names its own address as
 * the issuer.
 */
const LOCAL_CONFIG_KEY = localKey(CONFIG_KEY);

/** Scheme, host and port, and nothing more. */
const ISSUER = /^https?:\/\/(?:\[[0-9a-f:.]+\]|[^\s/?#@:[\]\\]+)(?::\d{1,5})?$/i;

export const NO_ADDRESS =
  'Both "issuer" and Vault\'s "api_addr" are empty. The issuer claim in generated tokens will not be network reachable.';
export const EXPLICIT_ISSUER =
  'If "issuer" is set explicitly, all tokens must be validated against that address, including those issued by ' +
  'secondary clusters. Setting issuer to "" will restore the default behavior of using the cluster\'s api_addr ' +
  'as the issuer.';

async function sharedConfig(tx: ReadTx): Promise<Config> {
  return (await getFrozenJson<Config>(tx, CONFIG_KEY)) ?? { issuer: '' };
}

async function firstOf(tx: ReadTx): Promise<Config['first']> {
  const local = await getFrozenJson<Config>(tx, LOCAL_CONFIG_KEY);
  if (local !== undefined) return local.first;
  return (await isSetReadOnly(tx)) ? undefined : (await sharedConfig(tx)).first;
}

/**
 * Returns the default issuer address. Relying services know it and fetch the keys there, so a node that takes over keeps its
 * predecessor's address. If a node's own address is changed, the issuer follows.
 */
export async function clusterAddress(tx: ReadTx, { apiAddress, node }: NodeContext): Promise<string> {
  const first = await firstOf(tx);
  return first === undefined || first.node === node ? apiAddress : first.address;
}

/** Records the default issuer address, so that a node that takes over keeps it. */
export async function noteClusterAddress(tx: Tx, here: NodeContext): Promise<void> {
  const address = await clusterAddress(tx, here);
  if (address === '' || (await firstOf(tx))?.address === address) return;
  const first = { node: here.node, address };
  if ((await isSetReadOnly(tx)) || (await tx.get(LOCAL_CONFIG_KEY)) !== undefined)
    putJson(tx, LOCAL_CONFIG_KEY, { issuer: '', first } satisfies Config);
  else putJson(tx, CONFIG_KEY, { ...(await sharedConfig(tx)), first } satisfies Config);
}

export async function identityTokenUrls(tx: ReadTx, here: NodeContext): Promise<OidcUrls> {
  return oidcUrls((await sharedConfig(tx)).issuer || (await clusterAddress(tx, here)), tx.namespace);
}

/** Records the cluster's address when an identity token is issued, unless an issuer is configured. */
export async function noteIssuer(tx: Tx, here: NodeContext): Promise<void> {
  if ((await sharedConfig(tx)).issuer === '') await noteClusterAddress(tx, here);
}

/** The value of an `issuer` field, without a trailing slash. Refusal 400 unless it is empty or an address. */
export function checkedIssuer(given: string): string {
  const issuer = given.trim().replace(/\/$/, '');
  if (issuer === '' || ISSUER.test(issuer)) return issuer;
  throw badRequest(
    'invalid issuer, which must include only a scheme, host, and optional port (e.g. https://example.com:8200)',
  );
}

export const oidcConfigRoute = route(identityOidcConfig, {
  read: async ({ tx, ...here }) => {
    const { issuer } = await sharedConfig(tx);
    if (issuer !== '') return { data: { issuer } };
    const address = await clusterAddress(tx, here);
    if (address !== here.apiAddress) {
      const warning = `Tokens name ${address} as their issuer, as before this node took over. Set "issuer" if that address does not lead here.`;
      return { data: { issuer }, warnings: [warning] };
    }
    return address === '' ? { data: { issuer }, warnings: [NO_ADDRESS] } : { data: { issuer } };
  },
  update: async ({ tx, fields }) => {
    if (fields.issuer === undefined) return NO_CONTENT;
    const issuer = checkedIssuer(fields.issuer);
    // Providers keep the recorded address. Only an empty issuer moves it to the current primary.
    const kept = issuer === '' ? {} : await sharedConfig(tx);
    putJson(tx, CONFIG_KEY, { ...kept, issuer } satisfies Config);
    return issuer === '' ? NO_CONTENT : { status: 200, warnings: [EXPLICIT_ISSUER] };
  },
});
