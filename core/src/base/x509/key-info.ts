/** Type, size and id of a public key, read from its DER without a call to OpenSSL. */

import { type Bytes, EMPTY } from '../bytes.ts';
import { element } from '../der.ts';
import type { Env } from '../env.ts';
import { bits, context, objectId, readInteger, sequenceOf, wellFormed } from './values.ts';
import { sequence } from './write-values.ts';

export type PublicKeyInfo = {
  readonly type: 'rsa' | 'ec' | 'ed25519';
  /** 0 for Ed25519, as in Vault. */
  readonly bits: number;
};

const RSA = '1.2.840.113549.1.1.1';
const EC = '1.2.840.10045.2.1';
const ED25519 = '1.3.101.112';
const CURVE_BITS: Readonly<Record<string, number>> = {
  '1.3.132.0.33': 224,
  '1.2.840.10045.3.1.7': 256,
  '1.3.132.0.34': 384,
  '1.3.132.0.35': 521,
};

/** The largest RSA exponent, as in Go. */
const RSA_EXPONENT_MAX = 2n ** 31n - 1n;

/** Returns the type and size of a public key, or undefined if it is not supported in certificates. */
export function publicKeyInfoOf(publicKey: Bytes): PublicKeyInfo | undefined {
  return wellFormed((): PublicKeyInfo | undefined => {
    const [algorithm, key] = sequenceOf(publicKey);
    const [id, parameters] = sequenceOf(algorithm?.whole);
    const name = objectId(id);
    const content = bits(key);
    if (name === ED25519) return { type: 'ed25519', bits: 0 };
    if (name === RSA)
      return { type: 'rsa', bits: readInteger(sequenceOf(content)[0]?.content ?? EMPTY).toString(2).length };
    const size = name === EC ? CURVE_BITS[objectId(parameters)] : undefined;
    return size === undefined ? undefined : { type: 'ec', bits: size };
  });
}

/**
 * Whether the key has a known curve or a short RSA exponent. With a curve or a long exponent of their choice, an attacker can
 * construct a key that fits another key's signature.
 */
export function isStandardKey(publicKey: Bytes): boolean {
  const type = publicKeyInfoOf(publicKey)?.type;
  if (type !== 'rsa') return type !== undefined;
  const exponent = wellFormed(() =>
    readInteger(sequenceOf(bits(sequenceOf(publicKey)[1]))[1]?.content ?? EMPTY),
  );
  return exponent !== undefined && exponent <= RSA_EXPONENT_MAX;
}

/** Computes the key identifier by the first method of RFC 5280, 4.2.1.2. */
export function keyIdOf({ crypto }: Pick<Env, 'crypto'>, publicKey: Bytes): Bytes {
  return crypto.digest('sha1', bits(sequenceOf(publicKey)[1]));
}

/** A private key in the older form of its type, PKCS#1 or SEC 1, with its label for PEM. Ed25519 has only PKCS#8. */
export function traditionalKey(
  pkcs8: Bytes,
  type: PublicKeyInfo['type'],
): readonly [label: string, der: Bytes] {
  if (type === 'ed25519') return ['PRIVATE KEY', pkcs8];
  const [, algorithm, inner] = sequenceOf(pkcs8);
  if (type === 'rsa') return ['RSA PRIVATE KEY', inner?.content ?? EMPTY];
  const curve = element(context(0), sequenceOf(algorithm?.whole)[1]?.whole ?? EMPTY);
  const parts = sequenceOf(inner?.content).map(({ whole }) => whole);
  return ['EC PRIVATE KEY', sequence(...parts.toSpliced(2, 0, curve))];
}
