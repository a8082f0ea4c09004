/**
 * Access tokens of OIDC providers. A token is the user's authorization, encrypted with the barrier's keyring; nothing is stored.
 * Its associated data differs from that of batch tokens, so the token store cannot decrypt it and no policy applies to it. The
 * associated data also names the identity mount that issued it.
 */
import { fromBase64, text, toBase64Url, utf8 } from '../../../../../base/bytes.ts';
import { namespaceId } from '../../../../../base/namespace.ts';
import { entityOfToken, identityOfToken } from '../../../../../model/identity/entity.ts';
import type { Context } from '../../../../../model/logical/context.ts';
import { readImportedBatch } from '../../../../../model/tokens/imported/batch.ts';
import { type Authorization, neededAliasMetadata } from './authorization.ts';

type Call = Pick<Context, 'cipher' | 'mount' | 'env'>;
type Content = Authorization & { readonly expireTime: number };

const PREFIX = 'hvo_access_';
const USERINFO_RULE = /^\s*path "identity\/oidc\/provider\/([^/"]+)\/userinfo"/;

export function createAccessToken(call: Call, authorization: Authorization, ttlMs: number): string {
  const content: Content = { ...authorization, expireTime: call.env.clock.now() + ttlMs };
  return PREFIX + toBase64Url(call.cipher.seal(utf8(JSON.stringify(content)), associatedData(call)));
}

/** Decrypts an access token. Returns undefined if this mount did not issue it, or it has expired. */
export function openAccessToken(call: Call, token: string): Authorization | undefined {
  const sealed = token.startsWith(PREFIX) ? fromBase64(token.slice(PREFIX.length)) : undefined;
  const plain = sealed && call.cipher.open(sealed, associatedData(call));
  if (plain === undefined) return undefined;
  const content: Content = JSON.parse(text(plain));
  return call.env.clock.now() < content.expireTime ? content : undefined;
}

/** Like `openAccessToken`, for one that Vault issued before a migration: a batch token whose inline policy names the provider. */
export async function openImportedAccessToken(
  { tx, env }: Pick<Context, 'tx' | 'env'>,
  token: string,
): Promise<Authorization | undefined> {
  const batch = await readImportedBatch(tx, env, token);
  if (batch?.namespaceId !== namespaceId(tx.namespace) || batch.expireTime <= env.clock.now())
    return undefined;
  const { entityId, inlinePolicy, internalMeta } = batch;
  const provider = USERINFO_RULE.exec(inlinePolicy)?.[1];
  if (provider === undefined || (await entityOfToken(tx, entityId))?.disabled !== false) return undefined;
  const field = (name: string) => internalMeta.find(({ key }) => key === name)?.value ?? '';
  const scopes = field('scopes').split(' ').filter(Boolean);
  // Vault's token carries no alias metadata, so the current metadata is used, as in Vault.
  const aliasMetadata = await neededAliasMetadata(tx, scopes, (await identityOfToken(tx, entityId)).template);
  return { provider, clientId: field('client_id'), entityId, scopes, aliasMetadata };
}

function associatedData({ mount }: Call): Uint8Array {
  return utf8(`oidc/access-token/${mount.uuid}`);
}
