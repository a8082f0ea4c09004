/** P-256 and Ed25519 take about 0.1 ms for a key or a signature: the way to a thread and back costs more. */
import { createECDH, createPrivateKey, generateKeyPairSync, sign } from 'node:crypto';
import { type Bytes, concat } from '@holdfast/core/base/bytes';
import type { KeyPair, KeyType, SignatureScheme } from '@holdfast/core/base/keys';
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

/** The function gives undefined for a signature that takes longer. */
export function quickSigning(der: Bytes): (scheme: SignatureScheme, message: Bytes) => Bytes | undefined {
  const key = createPrivateKey({ key: Buffer.from(der), type: 'pkcs8', format: 'der' });
  const kind = key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType;
  return (scheme, message) => {
    if (message.length > MESSAGE_BYTES_MAX) return undefined;
    if (kind === 'ed25519' && scheme.kind === kind) return sign(null, message, key);
    const isUsual =
      scheme.kind === 'ecdsa' && scheme.hash === 'sha2-256' && scheme.form === 'asn1' && !scheme.prehashed;
    return kind === 'prime256v1' && isUsual ? sign('sha256', message, key) : undefined;
  };
}
