/** Key operations that do not use the worker threads of key-threads.ts. They run on the calling thread, or on libuv's thread pool. */
import type { SignatureScheme } from '@holdfast/core/base/keys';
import { digestSignatures } from './digest-signatures.ts';
import { type GivenKey, type KeyOperations, keyOperations, type Signatures } from './key-operations.ts';
import { nodeLibrary } from './node-library.ts';
import { isBrief } from './quick-keys.ts';

// After an `import *`, the bundle would reach every function of node:crypto through a getter, in all files.
const crypto = process.getBuiltinModule('node:crypto');

/** The synchronous key operations, for the calling thread. */
export const localKeys: KeyOperations & Signatures = keyOperations(crypto, () =>
  digestSignatures(nodeLibrary(import.meta.url)),
);

/**
 * Starts a `sign` or `verify` on libuv's thread pool, if its key and message are small enough (`isBrief`) for it to take a few
 * milliseconds. Undefined for any other operation.
 */
export function onPool(name: string, input: readonly unknown[]): Promise<unknown> | undefined {
  if (name !== 'sign' && name !== 'verify') return undefined;
  // `sign` and `verify` have the same first three parameters.
  const [key, scheme, message, signature] = input as [GivenKey, SignatureScheme, Uint8Array, Uint8Array];
  const found = isBrief(key, message) ? localKeys.argumentsOf(key, scheme) : undefined;
  if (found === undefined) return undefined;
  const [algorithm, options] = found;
  if (name === 'verify' && localKeys.hasWrongLength(options.key, signature)) return Promise.resolve(false);
  const running = new Promise((resolve, reject) => {
    const done = (error: Error | null, value: unknown) => (error ? reject(error) : resolve(value));
    if (name === 'sign') crypto.sign(algorithm, message, options, done);
    else crypto.verify(algorithm, message, options, signature, done);
  });
  // Errors from the pool lack OpenSSL's error code, so repeat a failed `sign` on this thread to get it. That is cheap, because
  // invalid input fails before any arithmetic. A failed `verify` returns false.
  return running.catch(() => name === 'sign' && localKeys.sign(key, scheme, message));
}
