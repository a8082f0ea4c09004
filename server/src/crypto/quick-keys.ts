/**
 * Decides which key operations are fast enough for the calling thread. P-256, Ed25519 and RSA public-key operations take about
 * 0.1 ms, which is less than a round trip to a worker thread.
 */
import { createECDH, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { type Bytes, concat } from '@holdfast/core/base/bytes';
import type { KeyPair, KeyType } from '@holdfast/core/base/keys';
import type { GivenKey } from './key-operations.ts';
import { plain } from './symmetric.ts';

/**
 * Fixed DER around a P-256 public point (RFC 5480) and private scalar (RFC 5958, RFC 5915). OpenSSL's encoders would take longer
 * than generating the key.
 */
const P256 = '301306072a8648ce3d020106082a8648ce3d030107';
const BEFORE_POINT = Buffer.from(`3059${P256}034200`, 'hex');
const BEFORE_SECRET = Buffer.from(`308187020100${P256}046d306b0201010420`, 'hex');
const AFTER_SECRET = Buffer.from('a144034200', 'hex');
const SECRET_BYTES = 32;

/** Longer messages are hashed on a thread. */
const MESSAGE_BYTES_MAX: number = 64 * 1024;

/** Generates a key pair of a fast type. Returns undefined for any other type. */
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

/** The lengths of the public keys of Ed25519, P-256 to P-521, and RSA-2048 to RSA-4096 with the usual exponent. */
const USUAL_PUBLIC_BYTES = [44, 91, 120, 158, 294, 422, 550];

/**
 * Whether a DER public key has the length of a common key type. Clients choose some public keys, and an unusual one may be slow
 * even to parse, so it is left to a worker thread.
 */
export function isUsualPublicKey(der: Bytes): boolean {
  return USUAL_PUBLIC_BYTES.includes(der.length);
}

/** Whether signing or verifying is fast enough for the calling thread. */
export function isQuick(key: GivenKey, message: Bytes): boolean {
  if (key instanceof Uint8Array || message.length > MESSAGE_BYTES_MAX) return false;
  const { asymmetricKeyType: kind } = key;
  if (kind === 'rsa') return key.type === 'public' && isUsualRsa(key);
  return kind === 'ed25519' || key.asymmetricKeyDetails?.namedCurve === 'prime256v1';
}

/**
 * Whether signing or verifying takes a few milliseconds at most. This is a weaker test than `isQuick` for ECDSA and RSA: it
 * accepts any named curve, and private RSA keys of up to 4096 bits.
 */
export function isBrief(key: GivenKey, message: Bytes): key is KeyObject {
  if (key instanceof Uint8Array || message.length > MESSAGE_BYTES_MAX) return false;
  return key.asymmetricKeyDetails?.namedCurve !== undefined || isUsualRsa(key);
}

function isUsualRsa({ asymmetricKeyDetails: details }: KeyObject): boolean {
  return details?.publicExponent === 65_537n && (details.modulusLength ?? 0) <= 4096;
}
