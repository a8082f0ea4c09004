/** P-256 and Ed25519 take about 0.1 ms for a key or a signature: the way to a thread and back costs more. */
import { createECDH, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { type Bytes, concat } from '@holdfast/core/base/bytes';
import type { KeyPair, KeyType } from '@holdfast/core/base/keys';
import { plain } from './symmetric.ts';

/** The DER around a point (RFC 5480) and a secret (RFC 5958, RFC 5915). OpenSSL's encoders take longer than the key. */
const P256 = '301306072a8648ce3d020106082a8648ce3d030107';
const BEFORE_POINT = Buffer.from(`3059${P256}034200`, 'hex');
const BEFORE_SECRET = Buffer.from(`308187020100${P256}046d306b0201010420`, 'hex');
const AFTER_SECRET = Buffer.from('a144034200', 'hex');
const SECRET_BYTES = 32;

/** Longer messages are hashed on a thread. */
const MESSAGE_BYTES_MAX: number = 64 * 1024;

/** Undefined for a type that takes longer. */
export function quickPair(type: KeyType): KeyPair | undefined {
  if (type === 'ed25519') {
    const pair = generateKeyPairSync(type, {
      publicKeyEncoding: { type: 'spki', format: 'der' },
      privateKeyEncoding: { type: 'pkcs8', format: 'der' },
    });
    return { publicKey: plain(pair.publicKey), privateKey: plain(pair.privateKey) };
  }
  if (type !== 'ecdsa-p256') return undefined;
  const curve = createECDH('prime256v1');
  const point = curve.generateKeys();
  const secret = curve.getPrivateKey();
  const leadingZeros = new Uint8Array(SECRET_BYTES - secret.length);
  return {
    publicKey: concat(BEFORE_POINT, point),
    privateKey: concat(BEFORE_SECRET, leadingZeros, secret, AFTER_SECRET, point),
  };
}

export function signsQuickly(key: KeyObject, message: Bytes): boolean {
  return (
    message.length <= MESSAGE_BYTES_MAX &&
    (key.asymmetricKeyType === 'ed25519' || key.asymmetricKeyDetails?.namedCurve === 'prime256v1')
  );
}

/** The lengths of the public keys of Ed25519, P-256, and RSA-2048 with the usual exponent. */
const QUICK_PUBLIC_BYTES = [44, 91, 294];

export function verifiesQuickly(publicKey: Bytes, message: Bytes): boolean {
  return message.length <= MESSAGE_BYTES_MAX && QUICK_PUBLIC_BYTES.includes(publicKey.length);
}
