/**
 * Signatures over a precomputed hash. node:crypto always hashes by itself, so this calls `EVP_PKEY_sign` and `EVP_PKEY_verify` of
 * the OpenSSL in Node.js (docs/internals/node-internals.md). All code is in one self-contained function, because its source text
 * is sent to worker threads (see key-threads.ts).
 */
import type { KeyObject } from 'node:crypto';
import type { NodeLibrary } from './node-library.ts';

/** Key options, in order, as `openssl pkeyutl -pkeyopt` takes them. */
export type KeyOptions = Readonly<Record<string, string>>;

export type DigestSignatures = {
  /** DER for ECDSA. Undefined when the digest or the salt does not fit the key. */
  sign(key: KeyObject, options: KeyOptions, digest: Uint8Array): Uint8Array | undefined;
  verify(key: KeyObject, options: KeyOptions, digest: Uint8Array, signature: Uint8Array): boolean;
};

export function digestSignatures(node: NodeLibrary): DigestSignatures {
  /** The signature size of a 16,384-bit RSA key. */
  const SIGNATURE_BYTES_MAX = 2048;

  const openssl = {
    clearErrors: node.func('void ERR_clear_error()'),
    newMemory: node.func('void *BIO_new(void *method)'),
    memoryMethod: node.func('void *BIO_s_mem()'),
    write: node.func('int BIO_write(void *memory, const void *bytes, int length)'),
    freeMemory: node.func('int BIO_free(void *memory)'),
    readPrivate: node.func('void *d2i_PrivateKey_bio(void *memory, void *reused)'),
    readPublic: node.func('void *d2i_PUBKEY_bio(void *memory, void *reused)'),
    freeKey: node.func('void EVP_PKEY_free(void *key)'),
    newContext: node.func('void *EVP_PKEY_CTX_new(void *key, void *engine)'),
    setOption: node.func('int EVP_PKEY_CTX_ctrl_str(void *context, const char *name, const char *value)'),
    freeContext: node.func('void EVP_PKEY_CTX_free(void *context)'),
    beginSigning: node.func('int EVP_PKEY_sign_init(void *context)'),
    sign: node.func(
      'int EVP_PKEY_sign(void *, void *signature, _Inout_ size_t *, const void *digest, size_t)',
    ),
    beginVerifying: node.func('int EVP_PKEY_verify_init(void *context)'),
    verify: node.func(
      'int EVP_PKEY_verify(void *, const void *signature, size_t, const void *digest, size_t)',
    ),
  };

  /** A private key signs, and a public one verifies. False when OpenSSL refuses an option or the operation. */
  function succeeds(key: KeyObject, options: KeyOptions, operation: (context: bigint) => number): boolean {
    const signs = key.type === 'private';
    const der = key.export({ type: signs ? 'pkcs8' : 'spki', format: 'der' });
    const memory = openssl.newMemory(openssl.memoryMethod());
    const isWritten = openssl.write(memory, der, der.length) === der.length;
    const opened = isWritten ? (signs ? openssl.readPrivate : openssl.readPublic)(memory, null) : null;
    const context = opened && openssl.newContext(opened, null);
    try {
      if (!context || (signs ? openssl.beginSigning : openssl.beginVerifying)(context) !== 1)
        throw new Error('OpenSSL could not open the key');
      return (
        Object.entries(options).every(([name, value]) => openssl.setOption(context, name, value) > 0) &&
        operation(context) === 1
      );
    } finally {
      der.fill(0);
      openssl.freeContext(context);
      openssl.freeKey(opened);
      openssl.freeMemory(memory);
      // node:crypto reads the same queue, and would report these errors as its own.
      openssl.clearErrors();
    }
  }

  return {
    sign(key, options, digest) {
      const signature = Buffer.alloc(SIGNATURE_BYTES_MAX);
      const length = [signature.length];
      const sign = (context: bigint) => openssl.sign(context, signature, length, digest, digest.length);
      return succeeds(key, options, sign) ? signature.subarray(0, length[0]) : undefined;
    },
    verify: (key, options, digest, signature) =>
      succeeds(key, options, (context) =>
        openssl.verify(context, signature, signature.length, digest, digest.length),
      ),
  };
}
