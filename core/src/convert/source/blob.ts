/** The ciphertext format of Vault and OpenBao seals: the message `BlobInfo` of their library go-kms-wrapping. */
import { decode } from '@holdfast/api/protobuf';
import { type Bytes, concat, EMPTY, tryText, wipe } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { type ForeignCiphertext, type KeyWrapper, SealError } from '../../storage/seal/key-wrapper.ts';
import { unwrapForeign } from '../../storage/seal/seal-calls.ts';
import { ofEnterprise } from './enterprise.ts';
import { decryptWith } from './keyring.ts';
import { damaged } from './seal-entries.ts';

/**
 * A value encrypted by a seal. With a `dataKey`, the key service has encrypted only that, and it is the AES-256-GCM key of the
 * ciphertext.
 */
export type Blob = ForeignCiphertext & { readonly dataKey: Bytes };

const KEY_INFO = { keyId: [3, 'string'], dataKey: [5, 'bytes'] } as const;
export const BLOB = { ciphertext: [1, 'bytes'], iv: [2, 'bytes'], keyInfo: [5, () => KEY_INFO] } as const;

/** Vault's form for one blob per seal: this text, four bytes of length, and the message. */
const MULTI_SEAL_MARK = 'multiwrapvalue:1';
const MULTI_SEAL = { blobs: [2, () => BLOB, 'repeated'] } as const;

/** Parses the stored value at `key`. Throws Refusal 400 if it is damaged, or encrypted by several seals. */
export function blobOf(key: string, value: Bytes = EMPTY): Blob {
  try {
    const [blob, second] =
      tryText(value.subarray(0, MULTI_SEAL_MARK.length)) === MULTI_SEAL_MARK
        ? decode(MULTI_SEAL, value.subarray(MULTI_SEAL_MARK.length + 4)).blobs
        : [decode(BLOB, value)];
    if (second !== undefined) throw ofEnterprise(key, 'is encrypted by several seals');
    if (blob === undefined || blob.ciphertext.length === 0) throw damaged(key);
    return { ciphertext: blob.ciphertext, iv: blob.iv, keyId: '', dataKey: EMPTY, ...blob.keyInfo };
  } catch (error) {
    throw error instanceof RangeError ? damaged(key) : error;
  }
}

/** Decrypts a blob with an auto seal. Rejects with SealError. Wipe the result after use. */
export async function unwrapBlob(env: Env, wrapper: KeyWrapper, blob: Blob, signal: Signal): Promise<Bytes> {
  if (blob.dataKey.length === 0) return unwrapForeign(env, wrapper, blob, signal);
  const key = await unwrapForeign(
    env,
    wrapper,
    { keyId: blob.keyId, ciphertext: blob.dataKey, iv: EMPTY },
    signal,
  );
  const plaintext = decryptWith(env.crypto, key, concat(blob.iv, blob.ciphertext));
  wipe(key);
  if (plaintext === undefined) throw new SealError('wrong-key', 'the data key does not decrypt the value');
  return plaintext;
}
