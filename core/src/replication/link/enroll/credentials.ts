/** Certificates and key pairs in their stored form. */
import { assert } from '../../../base/assert.ts';
import { type Bytes, fromBase64, toBase64, toHex } from '../../../base/bytes.ts';
import type { Certificate, Crypto } from '../../../base/crypto.ts';

/** Certificate and key in base64 DER. */
export type StoredCertificate = { readonly certificate: string; readonly privateKey: string };
/** Both halves in base64. */
export type StoredKeyPair = { readonly publicKey: string; readonly privateKey: string };
export type KeyPair = { readonly publicKey: Bytes; readonly privateKey: Bytes };

export function storeKeyPair(pair: KeyPair): StoredKeyPair {
  return { publicKey: toBase64(pair.publicKey), privateKey: toBase64(pair.privateKey) };
}

export function loadPair(stored: StoredKeyPair): KeyPair {
  return { publicKey: loadBytes(stored.publicKey), privateKey: loadBytes(stored.privateKey) };
}

export function storeCertificate(certificate: Certificate): StoredCertificate {
  return { certificate: toBase64(certificate.certificate), privateKey: toBase64(certificate.privateKey) };
}

export function loadCertificate(stored: StoredCertificate): Certificate {
  return { certificate: loadBytes(stored.certificate), privateKey: loadBytes(stored.privateKey) };
}

/** Decodes a base64 field that this program stored. */
export function loadBytes(base64: string): Bytes {
  const bytes = fromBase64(base64);
  assert(bytes !== undefined, 'a stored base64 field is damaged');
  return bytes;
}

/** Returns the pin of a certificate: the SHA-256 of its public key info, in hex. */
export function pinOf(crypto: Pick<Crypto, 'spkiFingerprint'>, stored: StoredCertificate): string {
  return toHex(crypto.spkiFingerprint(loadBytes(stored.certificate)));
}
