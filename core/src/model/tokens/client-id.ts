/** Client IDs. As in Vault, one client is an entity, or all tokens without one that have the same policies. */

import { toBase64, utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { namespaceId } from '../../base/namespace.ts';
import type { TokenEntry } from './token.ts';

/** The client behind a token, in the form of Vault's audit log and activity log. */
export function clientId(
  crypto: Pick<Crypto, 'sha256'>,
  token: Pick<TokenEntry, 'entityId' | 'policies' | 'namespace'>,
): string {
  if (token.entityId !== '') return token.entityId;
  const policies = [...token.policies].sort().join('\x7f');
  return toBase64(crypto.sha256(utf8(`${policies}\0${namespaceId(token.namespace)}`)));
}
