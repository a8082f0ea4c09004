/** The envelope that a pkcs11 seal stores, as JSON: the ciphertext with all that its decryption needs. */
import type { Bytes } from '@holdfast/core/base/bytes';
import { fieldOf, textAt } from '@holdfast/core/base/parsed';
import { type ForeignCiphertext, SealError } from '@holdfast/core/storage/seal/key-wrapper';
import { jsonObjectOf } from '../../outside/configured.ts';
import {
  isKeyOf,
  type KeyName,
  MECHANISMS,
  type Mechanism,
  OAEP_HASHES,
  type OaepHash,
  type Pkcs11Config,
} from './settings.ts';

/** Bytes are in base64, and empty where the mechanism has none. */
export type Envelope = {
  readonly mechanism: Mechanism;
  readonly hash: OaepHash;
  readonly key: KeyName;
  readonly hmacKey: KeyName | undefined;
  readonly iv: string;
  readonly data: string;
  readonly mac: string;
};

export const GCM_IV_BYTES = 12;
/** A ciphertext of RSA-2048. The longest that OpenBao makes with GCM, of a snapshot's checksums, has 180 bytes. */
const RSA_BYTES_MIN = 256;

export function parseEnvelope(ciphertext: Bytes): Envelope {
  const json = jsonObjectOf(ciphertext);
  const { mechanism, hash } = json;
  if (!isKeyOf(MECHANISMS, mechanism) || !isKeyOf(OAEP_HASHES, hash))
    throw new SealError('wrong-key', 'the value was not wrapped by a pkcs11 seal');
  const nameAt = (field: string) => ({ label: textAt(json, field, 'label'), id: textAt(json, field, 'id') });
  return {
    mechanism,
    hash,
    key: nameAt('key'),
    hmacKey: fieldOf(json, 'hmacKey') === undefined ? undefined : nameAt('hmacKey'),
    iv: textAt(json, 'iv'),
    data: textAt(json, 'data'),
    mac: textAt(json, 'mac'),
  };
}

/**
 * Builds the envelope of a value that OpenBao wrapped. OpenBao names its key `label:id`, and stores neither mechanism nor hash. A
 * GCM nonce is in `iv`, or begins the ciphertext.
 */
export function foreignEnvelope(
  { keyId, iv, ciphertext }: ForeignCiphertext,
  config: Pkcs11Config,
): Envelope {
  const [, label = '', id = ''] = /^(.*):(?:0x)?([0-9a-f]*)$/i.exec(keyId) ?? [];
  const sealed = Buffer.concat([iv, ciphertext]);
  const ivBytes = sealed.length < RSA_BYTES_MIN ? GCM_IV_BYTES : 0;
  return {
    mechanism: ivBytes > 0 ? 'CKM_AES_GCM' : 'CKM_RSA_PKCS_OAEP',
    hash: config.oaepHash,
    key: label === '' && id === '' ? config.key : { label, id: id.toLowerCase() },
    hmacKey: undefined,
    iv: sealed.toString('base64', 0, ivBytes),
    data: sealed.toString('base64', ivBytes),
    mac: '',
  };
}

/** The key ID of a wrapped value: its keys, mechanism and hash. */
export function keyIdOf({ mechanism, hash, key, hmacKey }: Envelope): string {
  const names = [key, ...(hmacKey === undefined ? [] : [hmacKey])].map(({ label, id }) => `${label}#${id}`);
  return [...names, mechanism, ...(mechanism === 'CKM_RSA_PKCS_OAEP' ? [hash] : [])].join('/');
}

/** Whether the configured name matches the key of this name. */
export function covers(configured: KeyName, { label, id }: KeyName): boolean {
  return (configured.label || label) === label && (configured.id || id) === id;
}
