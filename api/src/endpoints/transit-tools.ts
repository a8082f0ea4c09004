/** Random bytes and hashes, as the transit engine offers them beside `sys/tools`. */
import { declareIn } from '../endpoint.ts';
import { SERVED_EVERYWHERE } from './placements.ts';
import {
  HASH_ALGORITHM,
  HASH_ALGORITHMS,
  HASH_FIELDS,
  RANDOM_FIELDS,
  RANDOM_SOURCE,
  URL_ALGORITHM,
} from './sys-tools.ts';

const declare = declareIn('transit');

export const transitRandom = declare({
  path: 'random',
  synopsis: 'Generates random bytes.',
  description: 'Returns unpredictable bytes from the system.',
  fields: {
    ...RANDOM_FIELDS,
    source: { type: 'string', default: 'platform', description: RANDOM_SOURCE },
  },
  operations: {
    update: { summary: 'Generate random bytes.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitRandomBytes = declare({
  path: 'random/{source}',
  synopsis: 'Generates random bytes.',
  description: 'Returns unpredictable bytes from the system. The path names their number or their source.',
  fields: {
    ...RANDOM_FIELDS,
    source: { type: 'string', in: 'path', description: `A number of bytes, or ${RANDOM_SOURCE}` },
  },
  operations: {
    update: { summary: 'Generate random bytes.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitRandomSourceBytes = declare({
  path: 'random/{source}/{urlbytes}',
  synopsis: 'Generates random bytes.',
  description: 'Returns unpredictable bytes from the system. The path names their source and number.',
  fields: {
    ...RANDOM_FIELDS,
    source: { type: 'string', in: 'path', description: RANDOM_SOURCE },
    urlbytes: { type: 'string', in: 'path', sameAs: 'bytes', description: 'How many bytes.' },
  },
  operations: {
    update: { summary: 'Generate random bytes.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitHash = declare({
  path: 'hash',
  synopsis: 'Hashes bytes.',
  description: 'Returns the cryptographic hash of the given bytes.',
  fields: { ...HASH_FIELDS, algorithm: HASH_ALGORITHM, urlalgorithm: URL_ALGORITHM },
  operations: {
    update: { summary: 'Hash bytes.', access: 'token', ...SERVED_EVERYWHERE },
  },
});

export const transitHashAlgorithm = declare({
  path: 'hash/{urlalgorithm}',
  synopsis: 'Hashes bytes.',
  description: 'Returns the cryptographic hash of the given bytes. The path names the algorithm.',
  fields: {
    ...HASH_FIELDS,
    urlalgorithm: { type: 'string', in: 'path', sameAs: 'algorithm', description: HASH_ALGORITHMS },
    algorithm: { type: 'string', description: 'Ignored: the path takes precedence.' },
  },
  operations: {
    update: { summary: 'Hash bytes.', access: 'token', ...SERVED_EVERYWHERE },
  },
});
