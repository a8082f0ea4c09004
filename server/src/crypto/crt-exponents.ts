/** OpenSSH stores an RSA key without the exponents d mod (p - 1) and d mod (q - 1), which node:crypto needs. OpenSSL computes them. */
import type { Jwk } from '@holdfast/core/base/keys';
import { nodeLibrary } from './node-library.ts';

/** Adds the CRT exponents to an RSA key. Throws Error if its numbers do not form a key. */
export function withCrtExponents(jwk: Jwk): Jwk {
  const { d, p, q, dp } = jwk;
  if (d === undefined || p === undefined || q === undefined || dp !== undefined) return jwk;
  return { ...jwk, dp: exponentFor(d, p), dq: exponentFor(d, q) };
}

let openssl: ReturnType<typeof bind> | undefined;

function bind() {
  const node = nodeLibrary(import.meta.url);
  return {
    clearErrors: node.func('void ERR_clear_error()'),
    read: node.func('void *BN_bin2bn(const void *bytes, int length, void *reused)'),
    write: node.func('int BN_bn2binpad(void *number, void *bytes, int length)'),
    clearBit: node.func('int BN_clear_bit(void *number, int bit)'),
    modulo: node.func('int BN_nnmod(void *result, void *number, void *modulus, void *context)'),
    free: node.func('void BN_clear_free(void *number)'),
    newContext: node.func('void *BN_CTX_new()'),
    freeContext: node.func('void BN_CTX_free(void *context)'),
  };
}

function exponentFor(d: string, prime: string): string {
  openssl ??= bind();
  const { read, write, clearBit, modulo } = openssl;
  const [number, modulus] = [d, prime]
    .map((digits) => Buffer.from(digits, 'base64url'))
    .map((bytes) => read(bytes, bytes.length, null));
  const context = openssl.newContext();
  const exponent = Buffer.alloc(Buffer.byteLength(prime, 'base64url'));
  const isComputed =
    [number, modulus, context].every(Boolean) &&
    // The prime is odd, so this subtracts one.
    clearBit(modulus, 0) === 1 &&
    modulo(number, number, modulus, context) === 1 &&
    write(number, exponent, exponent.length) > 0;
  openssl.free(number);
  openssl.free(modulus);
  openssl.freeContext(context);
  openssl.clearErrors();
  if (!isComputed) throw new Error('not an RSA key');
  return exponent.toString('base64url');
}
