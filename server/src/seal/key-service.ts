/**
 * The interface of the key service behind each type of auto seal. It wraps (encrypts) and unwraps small values, such as the root
 * key.
 */
import type { Bytes } from '@holdfast/core/base/bytes';
import {
  type ForeignCiphertext,
  type KeyScope,
  SealError,
  type WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';

/** A `read-only` client creates no key and renews no token. */
export type Access = 'full' | 'read-only';

/** Thrown by the `wrap` of a read-only client, where another client would create the key. */
export class KeyNotCreated extends SealError {
  constructor(problem: string) {
    super('key-unusable', `${problem}: the server would create this key`);
  }
}

export interface KeyService {
  wrap(plaintext: Bytes, signal: AbortSignal): Promise<WrappedKey>;
  /** Decrypts a value. With the scope 'configured-key', it does not fall back to an earlier key that the value names. */
  unwrap(wrapped: WrappedKey, signal: AbortSignal, scope: KeyScope): Promise<Bytes>;
  /** Decrypts a value that Vault or OpenBao wrapped. */
  unwrapForeign(foreign: ForeignCiphertext, signal: AbortSignal): Promise<Bytes>;
  /** Ends its background work. Calls that are in progress finish. */
  close?(): void;
}

/**
 * Decrypts with the configured key, and failing that with the `earlier` one that the stored value names. The configured key
 * goes first because it may be a copy of the other, restored under a new name.
 */
export async function decryptWithEither<Key>(
  keys: { readonly configured: Key; readonly earlier: Key | undefined },
  scope: KeyScope,
  decrypt: (key: Key) => Promise<Bytes>,
): Promise<Bytes> {
  try {
    return await decrypt(keys.configured);
  } catch (error) {
    const isRefusal = error instanceof SealError && error.kind !== 'unreachable';
    if (!isRefusal || keys.earlier === undefined || scope === 'configured-key') throw error;
    return decrypt(keys.earlier).catch((second: unknown) => {
      if (!(second instanceof SealError)) throw second;
      const message = `the value was wrapped with another key than the configured one: ${second.message}`;
      throw new SealError(second.kind === 'unreachable' ? second.kind : error.kind, message);
    });
  }
}
