/**
 * The authorization that a user's login granted to a client. Codes and access tokens carry it, and every use checks it against
 * the current settings.
 */

import type { StringMap } from '../../../../../model/identity/alias.ts';
import { entityOfToken, identityOfToken } from '../../../../../model/identity/entity.ts';
import type { Context } from '../../../../../model/logical/context.ts';
import type { Json } from '../../../../../model/logical/request.ts';
import type { TemplateIdentity } from '../../../../../model/policy/template.ts';
import type { ReadTx } from '../../../../../storage/barrier/store.ts';
import { type Provider, scopes } from './entries.ts';
import { invalidRequest } from './oauth-error.ts';
import { scopeClaims } from './scope-claims.ts';

export type Authorization = {
  readonly provider: string;
  readonly clientId: string;
  readonly entityId: string;
  /** The scopes, without `openid`. */
  readonly scopes: readonly string[];
  /**
   * The metadata of the user's aliases, by alias ID, as it was at the user's own login. It is copied here because an alias holds
   * the metadata of its latest login, which may be that of another user of the same role.
   */
  readonly aliasMetadata: Readonly<Record<string, StringMap>>;
};

/** Returns the metadata of only those aliases that a scope names, so that access tokens stay short. */
export async function neededAliasMetadata(
  tx: ReadTx,
  scopeNames: readonly string[],
  { entity }: TemplateIdentity,
): Promise<Authorization['aliasMetadata']> {
  const needed: Record<string, StringMap> = {};
  for (const name of scopeNames) {
    const template = (await scopes.get(tx, name))?.template ?? '';
    for (const { id, mountAccessor, metadata } of entity.aliases)
      if (template.includes(`aliases.${mountAccessor}.metadata`)) needed[id] = metadata;
  }
  return needed;
}

/** The user as they are now. Undefined when the entity is disabled or deleted. */
export async function currentIdentity(
  tx: ReadTx,
  { entityId, aliasMetadata }: Authorization,
): Promise<TemplateIdentity | undefined> {
  if ((await entityOfToken(tx, entityId))?.disabled !== false) return undefined;
  const { entity, groups } = (await identityOfToken(tx, entityId)).template;
  const aliases = entity.aliases.map((alias) => ({ ...alias, metadata: aliasMetadata[alias.id] ?? {} }));
  return { entity: { ...entity, aliases }, groups };
}

/** The claims of the authorized scopes that the provider still supports. Throws OAuthError when two set the same claim. */
export async function authorizedClaims(
  call: Pick<Context, 'tx' | 'env' | 'request'>,
  authorization: Authorization,
  provider: Provider,
  identity: TemplateIdentity,
): Promise<Json> {
  const names = supportedScopes(provider, authorization.scopes);
  const { claims, conflict } = await scopeClaims(call, names, identity);
  if (conflict !== undefined)
    throw invalidRequest(`found scopes with conflicting top-level claim: claim ${conflict}`);
  return claims;
}

/** Returns the requested scopes that the provider supports. Others are ignored (OpenID Connect Core, 3.1.2.1). */
export function supportedScopes(provider: Provider, names: readonly string[]): readonly string[] {
  const supported = new Set(provider.scopes);
  return [...new Set(names.filter((name) => supported.has(name)))];
}
