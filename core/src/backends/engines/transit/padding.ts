/** The padding of RSA encryption that a request asks for: OAEP with SHA-256, unless it names PKCS#1 v1.5. */
import type { RsaPadding } from '../../../base/keys.ts';
import type { Item } from './batch.ts';
import { userError } from './failure.ts';
import type { KeyType } from './key-type.ts';

const OAEP: RsaPadding = { hash: 'sha2-256' };

/**
 * Parses a padding scheme. Fails with Vault's message, which begins with `field`, for an unknown scheme and for any scheme with a
 * key that is not RSA.
 */
export function paddingNamed(scheme: string, type: KeyType, field: string): RsaPadding {
  if (scheme === '') return OAEP;
  if (scheme !== 'oaep' && scheme !== 'pkcs1v15') {
    throw userError(`${field} invalid: unknown padding scheme: ${scheme}`);
  }
  if (!type.startsWith('rsa-')) {
    throw userError(`${field} invalid: unsupported key type ${type} for padding scheme`);
  }
  return scheme === 'oaep' ? OAEP : scheme;
}

/** The padding of the item at `index`. An item of rewrap names one for each step. */
export function paddingOf(
  { texts }: Item,
  type: KeyType,
  index: number,
  step: 'encrypt_padding_scheme' | 'decrypt_padding_scheme',
): RsaPadding {
  const name = step in texts ? step : 'padding_scheme';
  const scheme = texts[name];
  return scheme === undefined ? OAEP : paddingNamed(scheme, type, `'[${index}].${name}'`);
}
