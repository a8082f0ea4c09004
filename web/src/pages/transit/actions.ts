/** The operations of a transit engine, and the fields that each takes. Pure. */
import type { Endpoint } from '@holdfast/api';
import {
  transitDatakey,
  transitDecrypt,
  transitEncrypt,
  transitHmac,
  transitHmacAlgorithm,
  transitRewrap,
  transitSign,
  transitSignAlgorithm,
  transitVerify,
  transitVerifyAlgorithm,
} from '@holdfast/api/endpoints/transit';
import { transitHash, transitRandom } from '@holdfast/api/endpoints/transit-tools';
import type { Json } from '../../api/call.ts';
import { reaches } from '../../api/reach.ts';
import { PATH_ALGORITHMS } from '../secrets/collections.ts';

export type Action = {
  /** The operation's name, used in the page URL and in the request path. */
  readonly name: string;
  readonly label: string;
  /** The text of its button, if the label is not a verb. */
  readonly order?: string;
  readonly text: string;
  readonly endpoint: Endpoint;
  /** The variant of `endpoint` with the hash algorithm in the path, which a policy may require. */
  readonly withAlgorithm?: Endpoint;
  /** Fields that users type as text, and that the API expects in base64. */
  readonly data: readonly string[];
  readonly fields: readonly string[];
  /** The fields that are collapsed under "More options". */
  readonly more: readonly string[];
  readonly needed: readonly string[];
  /** The key's field that says whether its type supports the operation. Absent if every key does. */
  readonly ability?: 'supports_encryption' | 'supports_signing';
};

const SIGNING = ['hash_algorithm', 'signature_algorithm', 'marshaling_algorithm', 'salt_length', 'prehashed'];

export const ACTIONS: readonly Action[] = [
  {
    name: 'encrypt',
    label: 'Encrypt',
    text: 'The ciphertext includes the key version. You can store it anywhere.',
    endpoint: transitEncrypt,
    data: ['plaintext'],
    fields: [],
    more: ['key_version', 'associated_data'],
    needed: ['plaintext'],
    ability: 'supports_encryption',
  },
  {
    name: 'decrypt',
    label: 'Decrypt',
    text: 'Decrypts a ciphertext with this key.',
    endpoint: transitDecrypt,
    data: [],
    fields: ['ciphertext'],
    more: ['associated_data'],
    needed: ['ciphertext'],
    ability: 'supports_encryption',
  },
  {
    name: 'rewrap',
    label: 'Rewrap',
    text: 'Re-encrypts a ciphertext with the latest version of the key, without revealing the plaintext.',
    endpoint: transitRewrap,
    data: [],
    fields: ['ciphertext'],
    more: ['key_version'],
    needed: ['ciphertext'],
    ability: 'supports_encryption',
  },
  {
    name: 'datakey',
    label: 'Data key',
    order: 'Generate a data key',
    text: 'Generates a key for envelope encryption: encrypt large data yourself, and store the encrypted data key with it.',
    endpoint: transitDatakey,
    data: [],
    fields: ['bits'],
    more: [],
    needed: [],
    ability: 'supports_encryption',
  },
  {
    name: 'sign',
    label: 'Sign',
    text: 'Everybody who has the public key can verify the signature.',
    endpoint: transitSign,
    withAlgorithm: transitSignAlgorithm,
    data: ['input'],
    fields: [],
    more: ['key_version', ...SIGNING],
    needed: ['input'],
    ability: 'supports_signing',
  },
  {
    name: 'hmac',
    label: 'HMAC',
    order: 'Generate an HMAC',
    text: 'Authenticates data. Only this key can verify it.',
    endpoint: transitHmac,
    withAlgorithm: transitHmacAlgorithm,
    data: ['input'],
    fields: [],
    more: ['key_version', 'algorithm'],
    needed: ['input'],
  },
  {
    name: 'verify',
    label: 'Verify',
    text: 'Verifies a signature or an HMAC against the data with this key.',
    endpoint: transitVerify,
    withAlgorithm: transitVerifyAlgorithm,
    data: ['input'],
    fields: ['signature', 'hmac'],
    more: SIGNING,
    needed: ['input'],
  },
];

/** The operations that need no key. */
export const TOOLS: readonly Action[] = [
  {
    name: 'random',
    label: 'Random bytes',
    order: 'Generate random bytes',
    text: 'Cryptographically secure random bytes, for your own passwords and keys.',
    endpoint: transitRandom,
    data: [],
    fields: ['bytes', 'format'],
    more: [],
    needed: ['bytes'],
  },
  {
    name: 'hash',
    label: 'Hash',
    text: 'Computes a hash of the data. A hash does not authenticate the data; use an HMAC for that.',
    endpoint: transitHash,
    data: ['input'],
    fields: ['algorithm', 'format'],
    more: [],
    needed: ['input'],
  },
];

/** Returns the operations that a key supports. `key` is the key as the server returns it. */
export function actionsOf(key: Json): readonly Action[] {
  return ACTIONS.filter(({ ability }) => ability === undefined || key[ability] === true);
}

/** The API path of an action, with the key `name` unless it needs none. `variant` is one of `variantsOf`. */
export function requestOf(action: Action, mount: string, name?: string, variant = ''): string {
  const parts = action.name === 'datakey' ? [variant, name] : [name, variant];
  return mount + [action.name, ...parts.filter(Boolean)].join('/');
}

/**
 * Returns the variants of an operation's path that the token may use: `plaintext` or `wrapped` for a data key, and otherwise the
 * hash algorithms. The empty string stands for the path without an algorithm.
 */
export function variantsOf(acl: Json, action: Action, mount: string, name?: string): readonly string[] {
  const all =
    action.name === 'datakey'
      ? ['plaintext', 'wrapped']
      : ['', ...(action.withAlgorithm ? PATH_ALGORITHMS : [])];
  return all.filter((variant) =>
    reaches(acl, { path: requestOf(action, mount, name, variant), can: 'update' }),
  );
}
