/** Random bytes and hashes. */
import { declareSys, type Field } from '../endpoint.ts';
import { SERVED_LOCALLY } from './placements.ts';

export const RANDOM_FIELDS = {
  bytes: { type: 'int', default: 32, description: 'How many bytes, at most 131072.' },
  urlbytes: { type: 'int', sameAs: 'bytes', deprecated: true, description: 'Overrides "bytes".' },
  format: {
    type: 'string',
    default: 'base64',
    choices: ['base64', 'hex'],
    description: 'Encoding of the output: "base64" or "hex".',
  },
} as const satisfies Readonly<Record<string, Field>>;

export const RANDOM_SOURCE = '"platform", "seal" or "all"; here they are the same.';

export const sysToolsRandom = declareSys({
  path: 'tools/random',
  inNamespaces: true,
  synopsis: 'Generates random bytes.',
  description: 'Returns unpredictable bytes from the system.',
  fields: { ...RANDOM_FIELDS, source: { type: 'string', default: 'platform', description: RANDOM_SOURCE } },
  operations: {
    update: { summary: 'Generate random bytes.', access: 'token', ...SERVED_LOCALLY },
  },
});

export const sysToolsRandomBytes = declareSys({
  path: 'tools/random/{source}',
  inNamespaces: true,
  synopsis: 'Generates random bytes.',
  description: 'Returns unpredictable bytes from the system. The path names their number or their source.',
  fields: {
    ...RANDOM_FIELDS,
    source: { type: 'string', in: 'path', description: `A number of bytes, or ${RANDOM_SOURCE}` },
  },
  operations: {
    update: { summary: 'Generate random bytes.', access: 'token', ...SERVED_LOCALLY },
  },
});

export const sysToolsRandomSourceBytes = declareSys({
  path: 'tools/random/{source}/{urlbytes}',
  inNamespaces: true,
  synopsis: 'Generates random bytes.',
  description: 'Returns unpredictable bytes from the system. The path names their source and number.',
  fields: {
    ...RANDOM_FIELDS,
    source: { type: 'string', in: 'path', description: RANDOM_SOURCE },
    urlbytes: { type: 'string', in: 'path', sameAs: 'bytes', description: 'How many bytes.' },
  },
  operations: {
    update: { summary: 'Generate random bytes.', access: 'token', ...SERVED_LOCALLY },
  },
});

/** Generated clients send this path parameter in the body. */
export const URL_ALGORITHM = {
  type: 'string',
  sameAs: 'algorithm',
  deprecated: true,
  description: 'Overrides the algorithm, as one in the path does.',
} as const satisfies Field;

export const HASH_FIELDS = {
  input: { type: 'string', description: 'Required. The bytes to hash, in base64.' },
  format: {
    type: 'string',
    default: 'hex',
    choices: ['hex', 'base64'],
    description: 'Encoding of the output: "hex" or "base64".',
  },
} as const satisfies Readonly<Record<string, Field>>;

/** The SHA-2 and SHA-3 algorithms. */
export const HASHES: readonly string[] = ['sha2', 'sha3'].flatMap((family) =>
  [224, 256, 384, 512].map((bits) => `${family}-${bits}`),
);

export const HASH_ALGORITHMS =
  '"sha2-224", "sha2-256", "sha2-384", "sha2-512", "sha3-224", "sha3-256", "sha3-384" or "sha3-512".';

export const HASH_ALGORITHM = {
  type: 'string',
  default: 'sha2-256',
  choices: HASHES,
  description: HASH_ALGORITHMS,
} as const satisfies Field;

export const sysToolsHash = declareSys({
  path: 'tools/hash',
  inNamespaces: true,
  synopsis: 'Hashes bytes.',
  description: 'Hashes the given bytes with a cryptographic hash function.',
  fields: { ...HASH_FIELDS, algorithm: HASH_ALGORITHM, urlalgorithm: URL_ALGORITHM },
  operations: {
    update: { summary: 'Hash bytes.', access: 'token', ...SERVED_LOCALLY },
  },
});

export const sysToolsHashAlgorithm = declareSys({
  path: 'tools/hash/{urlalgorithm}',
  inNamespaces: true,
  synopsis: 'Hashes bytes.',
  description: 'Hashes the given bytes with a cryptographic hash function. The path names the algorithm.',
  fields: {
    ...HASH_FIELDS,
    urlalgorithm: { type: 'string', in: 'path', sameAs: 'algorithm', description: HASH_ALGORITHMS },
    algorithm: { type: 'string', description: 'Ignored: the path takes precedence.' },
  },
  operations: {
    update: { summary: 'Hash bytes.', access: 'token', ...SERVED_LOCALLY },
  },
});
