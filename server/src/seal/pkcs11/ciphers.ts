/**
 * Encrypts and decrypts with the keys in a PKCS#11 token (an HSM), by AES-GCM, AES-CBC with an HMAC, or RSA. An envelope is the
 * ciphertext with the key names and parameters that its decryption needs.
 */
import { constants, createPublicKey, publicEncrypt, randomBytes, timingSafeEqual } from 'node:crypto';
import { type KeyScope, SealError } from '@holdfast/core/storage/seal/key-wrapper';
import { covers, type Envelope, GCM_IV_BYTES } from './envelope.ts';
import type { Key, KeyKind, MechanismCall, Session } from './session.ts';
import {
  HMAC_MECHANISMS,
  type KeyName,
  MECHANISMS,
  type Mechanism,
  OAEP_HASHES,
  type OaepHash,
  type Pkcs11Config,
} from './settings.ts';

const BLOCK_BYTES = 16;
const GCM_TAG_BITS = 128;
const CKZ_DATA_SPECIFIED = 1;

const isRsa = (mechanism: Mechanism) => mechanism.startsWith('CKM_RSA');
const isCbc = (mechanism: Mechanism) => mechanism.startsWith('CKM_AES_CBC');

export function encrypt(
  session: Session,
  config: Pkcs11Config,
  plaintext: Buffer,
  mayGenerate: boolean,
): Envelope {
  const keyOf = (kind: KeyKind, name: KeyName): Key => {
    if (mayGenerate && session.find(kind, name).length === 0) session.generate(kind, name);
    return configuredKey(session, config, kind, name);
  };
  const { oaepHash: hash } = config;
  const mechanism = config.mechanism ?? defaultMechanism(session, config);
  const key = keyOf(isRsa(mechanism) ? 'rsa-private' : 'aes', config.key);
  const hmacKey = isCbc(mechanism) && config.hmacKey ? keyOf('hmac', config.hmacKey) : undefined;
  // Some HSMs overwrite a GCM nonce with their own, so `iv` is read only after the call.
  const iv = randomBytes(isRsa(mechanism) ? 0 : isCbc(mechanism) ? BLOCK_BYTES : GCM_IV_BYTES);
  const input = mechanism === 'CKM_AES_CBC' ? padded(plaintext) : plaintext;
  const run = () => session.run('Encrypt', callOf(mechanism, hash, iv), key, input);
  const data = isRsa(mechanism)
    ? encryptRsa(session, config, mechanism, key, plaintext)
    : mechanism === 'CKM_AES_GCM'
      ? withNonce(iv, run)
      : run();
  return {
    mechanism,
    hash,
    key: nameOf(key),
    hmacKey: hmacKey && nameOf(hmacKey),
    iv: iv.toString('base64'),
    data: data.toString('base64'),
    mac: hmacKey === undefined ? '' : macOf(session, hmacKey, mechanism, iv, data).toString('base64'),
  };
}

export function decrypt(session: Session, config: Pkcs11Config, envelope: Envelope, scope: KeyScope): Buffer {
  const { mechanism, hash } = envelope;
  const [iv, data] = [Buffer.from(envelope.iv, 'base64'), Buffer.from(envelope.data, 'base64')];
  // The configured name comes second, for a key that was restored under another label.
  const keyOf = (kind: KeyKind, stored: KeyName | undefined, configured: KeyName | undefined): Key => {
    const names = [stored, configured].filter((name) => name !== undefined);
    const permitted = names.filter((name) => scope === 'any-key' || (configured && covers(configured, name)));
    return permitted.flatMap((name) => session.find(kind, name))[0] ?? missing(kind, stored ?? config.key);
  };
  // CBC is authenticated before it is decrypted, so that a modified value cannot use a padding error as an oracle.
  if (isCbc(mechanism)) {
    const expected = macOf(session, keyOf('hmac', envelope.hmacKey, config.hmacKey), mechanism, iv, data);
    const mac = Buffer.from(envelope.mac, 'base64');
    if (mac.length !== expected.length || !timingSafeEqual(mac, expected))
      throw new SealError(
        'wrong-key',
        'the HMAC of the wrapped value does not match: it was made with another key',
      );
  }
  const key = keyOf(isRsa(mechanism) ? 'rsa-private' : 'aes', envelope.key, config.key);
  const plaintext = session.run('Decrypt', callOf(mechanism, hash, iv), key, data);
  return mechanism === 'CKM_AES_CBC' ? plaintext.subarray(0, -(plaintext.at(-1) ?? 0)) : plaintext;
}

/**
 * Runs a GCM encryption, and retries with a zeroed nonce if the HSM rejects ours: AWS CloudHSM generates the nonce itself, and
 * refuses a buffer that is not zeroed. That result is discarded unless the HSM replaced the zeros, because GCM must never use a
 * nonce twice.
 */
export function withNonce(nonce: Buffer, encryption: () => Buffer): Buffer {
  try {
    return encryption();
  } catch (error) {
    if (!(error instanceof SealError && /CKR_MECHANISM_PARAM_INVALID|CKR_ARGUMENTS_BAD/.test(error.message)))
      throw error;
    nonce.fill(0);
    const data = encryption();
    if (nonce.every((byte) => byte === 0)) throw error;
    return data;
  }
}

function defaultMechanism(session: Session, { key, hmacKey }: Pkcs11Config): Mechanism {
  if (session.find('aes', key).length === 0 && session.find('rsa-private', key).length > 0)
    return 'CKM_RSA_PKCS_OAEP';
  return hmacKey === undefined ? 'CKM_AES_GCM' : 'CKM_AES_CBC_PAD';
}

/** Nodes that start together may each generate a key. They then agree on the one with the lowest ID. */
function configuredKey(session: Session, { generatesKey }: Pkcs11Config, kind: KeyKind, name: KeyName): Key {
  const [key, second] = session.find(kind, name);
  if (second !== undefined && (!generatesKey || second.id === key?.id))
    throw new SealError('key-unusable', `the token has more than one ${describe(kind, name)}: set its ID`);
  return key ?? missing(kind, name);
}

function encryptRsa(
  session: Session,
  config: Pkcs11Config,
  mechanism: Mechanism,
  privateKey: Key,
  plaintext: Buffer,
): Buffer {
  const { oaepHash } = config;
  if (!config.encryptsLocally) {
    // The two halves of a pair share their ID, and often not their label.
    const name = privateKey.id === '' ? privateKey : { label: '', id: privateKey.id };
    const [key] = [...session.find('rsa-public', privateKey), ...session.find('rsa-public', name)];
    return session.run(
      'Encrypt',
      callOf(mechanism, oaepHash, Buffer.alloc(0)),
      key ?? missing('rsa-public', name),
      plaintext,
    );
  }
  const part = (name: 'MODULUS' | 'PUBLIC_EXPONENT') =>
    session.attribute(privateKey.handle, name).toString('base64url');
  const key = createPublicKey({
    format: 'jwk',
    key: { kty: 'RSA', n: part('MODULUS'), e: part('PUBLIC_EXPONENT') },
  });
  const padding = mechanism === 'CKM_RSA_PKCS' ? { padding: constants.RSA_PKCS1_PADDING } : { oaepHash };
  return publicEncrypt({ key, ...padding }, plaintext);
}

function callOf(mechanism: Mechanism, hash: OaepHash, iv: Buffer): MechanismCall {
  const type = MECHANISMS[mechanism];
  if (mechanism === 'CKM_AES_GCM')
    return { type, parameter: [iv, iv.length, iv.length * 8, 0, 0, GCM_TAG_BITS] };
  if (mechanism === 'CKM_RSA_PKCS_OAEP')
    return { type, parameter: [...OAEP_HASHES[hash], CKZ_DATA_SPECIFIED, 0, 0] };
  return { type, parameter: iv };
}

function macOf(session: Session, key: Key, mechanism: Mechanism, iv: Buffer, data: Buffer): Buffer {
  const message = Buffer.concat([Buffer.from(`${mechanism}:${iv.length}:`), iv, data]);
  return session.run('Sign', { type: HMAC_MECHANISMS.CKM_SHA256_HMAC }, key, message);
}

/** PKCS#7 padding. */
function padded(plaintext: Buffer): Buffer {
  const count = BLOCK_BYTES - (plaintext.length % BLOCK_BYTES);
  return Buffer.concat([plaintext, Buffer.alloc(count, count)]);
}

function nameOf({ label, id }: Key): KeyName {
  return { label, id };
}

function describe(kind: KeyKind, { label, id }: KeyName): string {
  const what = { aes: 'AES', hmac: 'HMAC', 'rsa-public': 'RSA public', 'rsa-private': 'RSA private' }[kind];
  return `${what} key${label === '' ? '' : ` labelled "${label}"`}${id === '' ? '' : ` with ID 0x${id}`}`;
}

function missing(kind: KeyKind, name: KeyName): never {
  throw new SealError('key-unusable', `the token has no ${describe(kind, name)}`);
}
