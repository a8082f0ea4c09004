/** Batch tokens: the entry itself, encrypted with the barrier's keyring. Nothing is stored. */

import { assert } from '../../base/assert.ts';
import { type Bytes, text as decode, fromBase64, toBase64Url, utf8 } from '../../base/bytes.ts';
import { namespaceSuffixOf, withNamespaceSuffix } from '../../base/namespace.ts';
import type { TokenDeps } from './deps.ts';
import type { TokenEntry } from './token.ts';
import { BATCH_PREFIX } from './token-text.ts';

const AAD = utf8('token/batch');

/**
 * Binds the ciphertext to its namespace. So a version without namespaces cannot decrypt a namespace's token, and no token
 * decrypts with another namespace's suffix.
 */
function associatedData(namespaceId: string | undefined): Bytes {
  return namespaceId === undefined ? AAD : utf8(`token/batch/${namespaceId}`);
}

/** Encrypts `entry` into the text of a batch token. It must expire, and has no id, accessor, uses or renewal. */
export function sealBatch(deps: TokenDeps, entry: TokenEntry): string {
  assert(entry.type === 'batch' && entry.id === '' && entry.accessor === '', 'not a batch token entry');
  assert(
    entry.expireTime !== undefined && entry.numUses === 0 && !entry.renewable,
    'a batch token must expire',
  );
  const sealed = deps.cipher.seal(utf8(JSON.stringify(entry)), associatedData(entry.namespace?.id));
  return withNamespaceSuffix(BATCH_PREFIX + toBase64Url(sealed), entry.namespace);
}

/** Decrypts the entry inside `text`. Undefined if it was not issued here. It checks neither expiry nor parent. */
export function openBatch(deps: TokenDeps, text: string): TokenEntry | undefined {
  if (!text.startsWith(BATCH_PREFIX)) return undefined;
  const namespaceId = namespaceSuffixOf(text);
  const sealed = fromBase64(
    text.slice(BATCH_PREFIX.length, namespaceId === undefined ? undefined : text.lastIndexOf('.')),
  );
  if (sealed === undefined) return undefined;
  const plain = deps.cipher.open(sealed, associatedData(namespaceId));
  // The cipher authenticates: what opens is what `sealBatch` wrote.
  return plain === undefined ? undefined : (JSON.parse(decode(plain)) as TokenEntry);
}
