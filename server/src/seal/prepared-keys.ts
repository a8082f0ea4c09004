/**
 * Generates key shares and a root token on the client, for `sys/init`. The client can then store them before the cluster depends
 * on them.
 */
import { toBase64 } from '@holdfast/core/base/bytes';
import { base62 } from '@holdfast/core/base/ids';
import { RANDOM_LENGTH } from '@holdfast/core/model/tokens/token-text';
import { newUnsealKey, type ShareNumbers } from '@holdfast/core/storage/seal/share-set';
import { systemEntropy } from '../process/system-env.ts';

/** The shares are base64. */
export type PreparedKeys = { readonly shares: readonly string[]; readonly rootToken: string };

export function prepareKeys(numbers: ShareNumbers): PreparedKeys {
  const entropy = systemEntropy();
  return {
    shares: newUnsealKey(entropy, numbers).shares.map(toBase64),
    rootToken: base62(entropy, RANDOM_LENGTH),
  };
}
