/** Decrypts the keyring of a Vault or OpenBao snapshot, for the root namespace or a sealed one. */

import type { Spool } from '../../backup/spool.ts';
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import { blobOf } from './blob.ts';
import { decryptWith, Keyring, rootKeyIn } from './keyring.ts';
import { inMigration, KEYRING, WRAPPED_ROOT_KEY } from './seal-entries.ts';

/** Opens the keyring with an unseal key. Returns undefined for a wrong key. */
export function unsealShamir(
  crypto: Crypto,
  spool: Spool,
  prefix: string,
  unsealKey: Bytes,
): Keyring | undefined {
  const wrapped = spool.get(prefix + WRAPPED_ROOT_KEY);
  const unwrapped =
    wrapped && decryptWith(crypto, unsealKey, blobOf(prefix + WRAPPED_ROOT_KEY, wrapped).ciphertext);
  if (unwrapped !== undefined) return keyringUnder(crypto, spool, prefix, unwrapped);
  // Shares from before Vault 1.3 combine to the root key itself.
  return Keyring.open(crypto, unsealKey, prefix + KEYRING, spool.get(prefix + KEYRING));
}

/** Opens the keyring with the root key. `unwrapped` is the plaintext of the wrapped root key, and is wiped. */
export function keyringUnder(crypto: Crypto, spool: Spool, prefix: string, unwrapped: Bytes): Keyring {
  const rootKey = rootKeyIn(unwrapped);
  const keyring = Keyring.open(crypto, rootKey, prefix + KEYRING, spool.get(prefix + KEYRING));
  wipe(rootKey);
  if (keyring === undefined) throw inMigration(`its root key does not decrypt ${prefix}${KEYRING}`);
  return keyring;
}
