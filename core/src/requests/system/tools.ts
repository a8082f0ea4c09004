/** sys/tools: hashes and random bytes. */
import {
  sysToolsHash,
  sysToolsHashAlgorithm,
  sysToolsRandom,
  sysToolsRandomBytes,
  sysToolsRandomSourceBytes,
} from '@holdfast/api/endpoints/sys-tools';
import type { Route } from '../../model/logical/context.ts';
import { hashSum } from '../../model/logical/hash-sum.ts';
import { byteCount, randomBytes, randomBytesBy } from '../../model/logical/random-bytes.ts';
import { systemRoute } from '../kernel/core.ts';

export const toolsHashRoute = systemRoute(sysToolsHash, {
  update: async ({ env, fields }) =>
    hashSum(env, fields.urlalgorithm || fields.algorithm, fields.input ?? '', fields.format),
});
export const toolsHashAlgorithmRoute = systemRoute(sysToolsHashAlgorithm, {
  update: async ({ env, fields }) => hashSum(env, fields.urlalgorithm, fields.input ?? '', fields.format),
});

/** sys/tools/random: random bytes. The path may name their source and number, so that policies can limit both. */
export const toolsRandomRoutes: readonly Route[] = [
  systemRoute(sysToolsRandom, {
    update: async ({ env, fields }) =>
      randomBytes(env, fields.urlbytes || fields.bytes, fields.source, fields.format),
  }),
  systemRoute(sysToolsRandomBytes, {
    update: async ({ env, fields }) =>
      randomBytesBy(env, fields.source, fields.urlbytes || fields.bytes, fields.format),
  }),
  systemRoute(sysToolsRandomSourceBytes, {
    update: async ({ env, fields }) =>
      randomBytes(env, byteCount(fields.urlbytes), fields.source, fields.format),
  }),
];
