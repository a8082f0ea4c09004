/**
 * Exports the keys with which Vault or OpenBao (the target) verifies the wrapping JWTs and long tokens that clients hold. A long
 * token is the signed form of a service token that Vault issues.
 */
import { fromBase64, toHex } from '../../../base/bytes.ts';
import { exactNumber } from '../../../base/json.ts';
import type { StoredKey } from '../../../model/wrapping/jwt.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { HMAC_KEY, WRAPPING_KEY } from './keys.ts';

/**
 * Exports the token HMAC key, which replaces the target's own key. A root token never has the long form, so that of the target
 * still works.
 */
export async function exportHmacKey(item: ExportItem): Promise<void> {
  item.put(HMAC_KEY, item.value);
}

export async function exportWrappingKey(item: ExportItem): Promise<void> {
  const asNumber = (name: string) => (encoded: string) => {
    const bytes = fromBase64(encoded);
    if (!bytes?.length) throw new Unconvertible('it is not a P-521 key');
    return { [name]: exactNumber(BigInt(`0x${toHex(bytes)}`)) };
  };
  item.put(
    WRAPPING_KEY,
    fieldsOf(item.json<StoredKey>(), { type: 'type', x: asNumber('x'), y: asNumber('y'), d: asNumber('d') }),
  );
}
