/** The transit secrets engine: cryptographic operations. */
import { declareIn, type Field } from '../endpoint.ts';
import { SERVED_EVERYWHERE } from './placements.ts';
import { HASHES, URL_ALGORITHM } from './sys-tools.ts';
import { TRANSIT_KEY_NAME, TRANSIT_KEY_TYPES } from './transit-keys.ts';

const declare = declareIn('transit');

const PLAINTEXT = {
  type: 'string',
  description: 'Required unless batch_input is given. Base64 of the data.',
  sensitive: true,
} as const satisfies Field;
const CIPHERTEXT = {
  type: 'string',
  description: 'Required unless batch_input is given. The ciphertext from encrypt: "vault:v1:...".',
} as const satisfies Field;
const CONTEXT = {
  type: 'string',
  description: 'Base64 of the key derivation context.',
} as const satisfies Field;
const NONCE = {
  type: 'string',
  description: 'Base64 of 12 bytes, for convergent keys that come from Vault 0.6.1.',
} as const satisfies Field;
const KEY_VERSION = {
  type: 'int',
  default: 0,
  description: 'Version of the key; 0 for the latest.',
} as const satisfies Field;
const ASSOCIATED_DATA = {
  type: 'string',
  description: 'Base64 of data that is not encrypted, and without which the ciphertext does not decrypt.',
} as const satisfies Field;
const PARTIAL_FAILURE = {
  type: 'int',
  description: 'Status of the response when some items of a batch fail and others do not; 400 unless given.',
} as const satisfies Field;

function padding(of: string): {
  readonly type: 'string';
  readonly choices: readonly string[];
  readonly description: string;
} {
  return {
    type: 'string',
    choices: ['', 'oaep', 'pkcs1v15'],
    description: `For RSA keys: the padding of ${of}, "oaep" unless given. Decryption with "pkcs1v15" returns pseudorandom data for bad padding, and no error.`,
  };
}

function batch(...fields: readonly string[]): {
  readonly type: 'any';
  readonly batch: readonly string[];
  readonly description: string;
} {
  return {
    type: 'any',
    batch: fields,
    description: `List of objects with the fields ${fields.join(', ')}, each processed separately. They may have a "reference", which the response repeats.`,
  };
}

const RECOVERED_KEY = {
  type: 'int',
  description:
    'Decrypt only with this recovered key of the version, counted from 1. Needed with pkcs1v15 padding only.',
} as const;

export const transitEncrypt = declare({
  path: 'encrypt/{name}',
  synopsis: 'Encrypts data with a key.',
  description: `The ciphertext names the version of the key. A missing key is created, if the policy allows "create"
on this path.`,
  fields: {
    name: TRANSIT_KEY_NAME,
    plaintext: PLAINTEXT,
    context: CONTEXT,
    nonce: NONCE,
    key_version: KEY_VERSION,
    associated_data: ASSOCIATED_DATA,
    padding_scheme: padding('the ciphertext'),
    batch_input: batch('plaintext', 'context', 'nonce', 'key_version', 'associated_data', 'padding_scheme'),
    partial_failure_response_code: PARTIAL_FAILURE,
    type: {
      type: 'string',
      default: 'aes256-gcm96',
      choices: TRANSIT_KEY_TYPES.filter((type) => /^(?:aes|x?chacha|rsa)/.test(type)),
      description: 'Type of the key, if it is created.',
    },
    convergent_encryption: {
      type: 'bool',
      default: false,
      description: 'Enables convergent encryption if the key is created. Requires a context.',
    },
  },
  operations: {
    update: { summary: 'Encrypt data.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitDecrypt = declare({
  path: 'decrypt/{name}',
  synopsis: 'Decrypts data with a key.',
  description: 'Returns the base64 of the data.',
  fields: {
    name: TRANSIT_KEY_NAME,
    ciphertext: CIPHERTEXT,
    context: CONTEXT,
    nonce: NONCE,
    associated_data: ASSOCIATED_DATA,
    padding_scheme: padding('the ciphertext'),
    batch_input: batch('ciphertext', 'context', 'nonce', 'associated_data', 'padding_scheme'),
    partial_failure_response_code: PARTIAL_FAILURE,
    recovered_key: RECOVERED_KEY,
  },
  operations: {
    update: { summary: 'Decrypt data.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitRewrap = declare({
  path: 'rewrap/{name}',
  synopsis: 'Re-encrypts data with the latest version of its key.',
  description: 'The plaintext does not leave the server, so this needs no permission to decrypt.',
  fields: {
    name: TRANSIT_KEY_NAME,
    ciphertext: CIPHERTEXT,
    context: CONTEXT,
    nonce: NONCE,
    key_version: KEY_VERSION,
    decrypt_padding_scheme: padding('the old ciphertext'),
    encrypt_padding_scheme: padding('the new ciphertext'),
    batch_input: batch(
      'ciphertext',
      'context',
      'nonce',
      'key_version',
      'decrypt_padding_scheme',
      'encrypt_padding_scheme',
    ),
    recovered_key: RECOVERED_KEY,
  },
  operations: {
    update: { summary: 'Rewrap data.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitDatakey = declare({
  path: 'datakey/{plaintext}/{name}',
  synopsis: 'Generates a data key for use outside the server.',
  description:
    'For envelope encryption: encrypt large data with it yourself, and store only its ciphertext with the data.',
  fields: {
    name: TRANSIT_KEY_NAME,
    plaintext: {
      type: 'string',
      in: 'path',
      description: '"plaintext" shows the new key and its ciphertext, "wrapped" the ciphertext only.',
    },
    bits: { type: 'int', default: 256, description: 'Size of the data key in bits: 128, 256 or 512.' },
    context: CONTEXT,
    nonce: NONCE,
    key_version: KEY_VERSION,
    associated_data: ASSOCIATED_DATA,
    padding_scheme: padding('the ciphertext'),
  },
  operations: {
    update: { summary: 'Generate a data key.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

const INPUT = { type: 'string', description: 'Base64 of the data.' } as const satisfies Field;
const HASH = '"sha1", "sha2-224" to "sha2-512" or "sha3-224" to "sha3-512"';
const PATH_ALGORITHM = {
  type: 'string',
  in: 'path',
  sameAs: 'algorithm',
  description: `${HASH}.`,
} as const satisfies Field;

const HMAC = {
  name: TRANSIT_KEY_NAME,
  input: { ...INPUT, description: 'Required unless batch_input is given. Base64 of the data.' },
  algorithm: { type: 'string', default: 'sha2-256', choices: ['sha1', ...HASHES], description: `${HASH}.` },
  key_version: KEY_VERSION,
  batch_input: batch('input'),
} as const satisfies Readonly<Record<string, Field>>;

export const transitHmac = declare({
  path: 'hmac/{name}',
  synopsis: 'Generates an HMAC of data.',
  description: 'Generates an HMAC. Every key type includes an HMAC key.',
  fields: { ...HMAC, urlalgorithm: URL_ALGORITHM },
  operations: {
    update: { summary: 'Generate an HMAC.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitHmacAlgorithm = declare({
  path: 'hmac/{name}/{urlalgorithm}',
  synopsis: 'Generates an HMAC of data.',
  description: 'Generates an HMAC. The path names the hash.',
  fields: { ...HMAC, urlalgorithm: PATH_ALGORITHM },
  operations: {
    update: { summary: 'Generate an HMAC with the hash in the path.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

const SIGNATURE = {
  name: TRANSIT_KEY_NAME,
  input: INPUT,
  context: CONTEXT,
  hash_algorithm: {
    type: 'string',
    choices: ['sha1', ...HASHES, 'none'],
    description: `${HASH}; "none" for RSA with prehashed and pkcs1v15. "sha2-256" unless given. Keys of type ed25519 need none.`,
  },
  algorithm: {
    type: 'string',
    description: 'Old name of hash_algorithm.',
    sameAs: 'hash_algorithm',
    deprecated: true,
  },
  prehashed: { type: 'bool', default: false, description: 'The input is the hash of the data already.' },
  signature_algorithm: {
    type: 'string',
    default: '',
    choices: ['', 'pss', 'pkcs1v15'],
    description: 'For RSA keys; "pss" unless given.',
  },
  marshaling_algorithm: {
    type: 'string',
    default: 'asn1',
    choices: ['asn1', 'jws'],
    description:
      'Encoding of the signature: "asn1", or "jws" for the format and the base64url of JSON Web Signatures.',
  },
  salt_length: {
    type: 'string',
    default: 'auto',
    description: 'For "pss": "auto" (the longest), "hash" (as long as the hash) or a number of bytes.',
  },
} as const satisfies Readonly<Record<string, Field>>;

const SIGN = {
  ...SIGNATURE,
  key_version: KEY_VERSION,
  batch_input: batch('input', 'context'),
} as const satisfies Readonly<Record<string, Field>>;

export const transitSign = declare({
  path: 'sign/{name}',
  synopsis: 'Signs data with a key.',
  description: 'The signature names the version of the key.',
  fields: { ...SIGN, urlalgorithm: URL_ALGORITHM },
  operations: {
    update: { summary: 'Sign data.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitSignAlgorithm = declare({
  path: 'sign/{name}/{urlalgorithm}',
  synopsis: 'Signs data with a key.',
  description: 'The signature names the version of the key. The path names the hash.',
  fields: { ...SIGN, urlalgorithm: PATH_ALGORITHM },
  operations: {
    update: { summary: 'Sign data with the hash in the path.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

const VERIFY = {
  ...SIGNATURE,
  signature: {
    type: 'string',
    description: 'Required unless hmac or batch_input is given. The signature from sign.',
  },
  hmac: { type: 'string', description: 'The HMAC from hmac, instead of a signature.' },
  batch_input: batch('input', 'context', 'signature', 'hmac'),
} as const satisfies Readonly<Record<string, Field>>;

export const transitVerify = declare({
  path: 'verify/{name}',
  synopsis: 'Verifies a signature or an HMAC.',
  description: 'Checks that it matches the data, this key and the given options.',
  fields: { ...VERIFY, urlalgorithm: URL_ALGORITHM },
  operations: {
    update: { summary: 'Verify a signature or an HMAC.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitVerifyAlgorithm = declare({
  path: 'verify/{name}/{urlalgorithm}',
  synopsis: 'Verifies a signature or an HMAC.',
  description: 'Checks that it matches the data and this key. The path names the hash.',
  fields: { ...VERIFY, urlalgorithm: PATH_ALGORITHM },
  operations: {
    update: {
      summary: 'Verify a signature or an HMAC with the hash in the path.',
      access: 'token',
      ...SERVED_EVERYWHERE,
    },
  },
});
