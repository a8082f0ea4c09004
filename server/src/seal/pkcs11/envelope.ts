/** What a pkcs11 seal stores, as JSON: the ciphertext with all that its decryption needs. */
import type { Bytes } from '@holdfast/core/base/bytes';
import { fieldOf, textAt } from '@holdfast/core/base/parsed';
import { SealError } from '@holdfast/core/storage/seal/key-wrapper';
import { jsonObjectOf } from '../../outside/configured.ts';
import { isKeyOf, type KeyName, MECHANISMS, type Mechanism, OAEP_HASHES, type OaepHash } from './settings.ts';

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

export function keyIdOf({ mechanism, hash, key, hmacKey }: Envelope): string {
  const names = [key, ...(hmacKey === undefined ? [] : [hmacKey])].map(({ label, id }) => `${label}#${id}`);
  return [...names, mechanism, ...(mechanism === 'CKM_RSA_PKCS_OAEP' ? [hash] : [])].join('/');
}

/** Whether the configured name matches the key of this name. */
export function covers(configured: KeyName, { label, id }: KeyName): boolean {
  return (configured.label || label) === label && (configured.id || id) === id;
}
