/** Converts a userpass auth mount from Vault or OpenBao. */
import { checkedHash, DUMMY_HASH, putUser } from '../../../backends/auth/userpass/user.ts';
import { text } from '../../../base/bytes.ts';
import { PASSWORD_HASH_COST } from '../../../base/limits.ts';
import type { Converter, Item } from '../../contract/converter.ts';
import type { Stored } from '../../source/stored.ts';
import { renewedByMetadata, tokenSettings } from './token-fields.ts';

/** The stored names of the deprecated token fields. */
export const TWINS = { policies: 'Policies', ttl: 'TTL', max_ttl: 'MaxTTL', bound_cidrs: 'BoundCIDRs' };

export const userpassConverter: Converter = {
  sections: () => [{ entries: 'user/', path: 'users/', convert: convertUser }],
  login: renewedByMetadata(),
};

async function convertUser(item: Item): Promise<void> {
  const stored = item.stored();
  const { token, oldNames } = tokenSettings(stored, TWINS);
  putUser(item.view, item.name, { passwordHash: await hashOf(item, stored), token, legacy: oldNames });
}

/**
 * Returns the user's password hash. Vault's first versions stored the plaintext password. Vault accepts that until the user has a
 * hash, and OpenBao never does.
 */
async function hashOf(item: Item, stored: Stored): Promise<string> {
  const plain = stored.text('Password');
  // It may be longer than a new password. As at a login, bcrypt reads its first 72 bytes.
  if (plain !== '' && item.product === 'vault' && !stored.has('PasswordHash'))
    return item.env.crypto.passwordHash(plain, PASSWORD_HASH_COST, { queueKey: item.mount.uuid });
  const hash = text(stored.bytes('PasswordHash'));
  if (hash !== '') return checkedHash(hash);
  item.note(`users/${item.name}`, 'it has no valid password, and cannot log in until one is set');
  return DUMMY_HASH;
}
