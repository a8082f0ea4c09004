/**
 * Access tokens: an authorization, encrypted with the barrier's keyring. Nothing is stored. Their associated data differs from
 * that of batch tokens, so the token store cannot open one, and no policy can give it any right. It also names the identity
 * mount that issued it.
 */
import { fromBase64, text, toBase64Url, utf8 } from '../../../../../base/bytes.ts';
import type { Context } from '../../../../../model/logical/context.ts';
import type { Authorization } from './authorization.ts';

type Call = Pick<Context, 'cipher' | 'mount' | 'env'>;
type Content = Authorization & { readonly expireTime: number };

const PREFIX = 'hvo_access_';

export function createAccessToken(call: Call, authorization: Authorization, ttlMs: number): string {
  const content: Content = { ...authorization, expireTime: call.env.clock.now() + ttlMs };
  return PREFIX + toBase64Url(call.cipher.seal(utf8(JSON.stringify(content)), associatedData(call)));
}

/** Undefined when it is none of this mount, or has expired. */
export function openAccessToken(call: Call, token: string): Authorization | undefined {
  const sealed = token.startsWith(PREFIX) ? fromBase64(token.slice(PREFIX.length)) : undefined;
  const plain = sealed && call.cipher.open(sealed, associatedData(call));
  if (plain === undefined) return undefined;
  const content: Content = JSON.parse(text(plain));
  return call.env.clock.now() < content.expireTime ? content : undefined;
}

function associatedData({ mount }: Call): Uint8Array {
  return utf8(`oidc/access-token/${mount.uuid}`);
}
