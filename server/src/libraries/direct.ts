/**
 * Runs the third-party libraries (X.509, OCSP, PGP, cron, QR codes) on the calling thread, and loads each at its first use. The
 * server's library thread, tests and tools use this.
 */
import { undefinedOnError } from '@holdfast/api/values';
import type { Crypto } from '@holdfast/core/base/crypto';
import type { Libraries } from '@holdfast/core/base/libraries';
import { createAuthority, createLeaf } from './certificates.ts';
import { pgpEncrypt, pgpFingerprint } from './pgp.ts';

export type CryptoLibraries = Pick<
  Crypto,
  'createAuthority' | 'createLeaf' | 'pgpEncrypt' | 'pgpFingerprint'
>;

export const directLibraries: Libraries & CryptoLibraries = {
  createAuthority,
  createLeaf,
  pgpEncrypt,
  pgpFingerprint,
  validatePath: async (...input) => (await import('./path-validation.ts')).validatePath(...input),
  encodeProfile: async (...input) => (await import('./x509.ts')).encodeProfile(...input),
  encodeRequestInfo: async (...input) => (await import('./x509.ts')).encodeRequestInfo(...input),
  encodeOcspRequest: async (...input) => (await import('./ocsp.ts')).encodeOcspRequest(...input),
  decodeOcspResponse: async (...input) => (await import('./ocsp.ts')).decodeOcspResponse(...input),
  nextCronDate: async (...input) => (await import('./cron.ts')).nextCronDate(...input),
  async gunzip(packed, maxOutputLength) {
    const { gunzipSync } = await import('node:zlib');
    return undefinedOnError(() => gunzipSync(packed, { maxOutputLength }));
  },
  async qrModules(text) {
    const { encode } = await import('uqr');
    // QR readers accept any mask. Rating all eight would take five times as long.
    return encode(text, { ecc: 'M', border: 0, maskPattern: 0 }).data.map((row) =>
      Uint8Array.from(row, Number),
    );
  },
};
