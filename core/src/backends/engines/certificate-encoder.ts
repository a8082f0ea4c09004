/**
 * Provides the X.509 encoder for mounts that issue certificates. It caches the encoded extensions of each profile: the key usages
 * and other extensions that many certificates share.
 */

import { cachingEncoder, type Encoder } from '../../base/x509/profile.ts';
import type { Extensions } from '../../base/x509/write-values.ts';
import type { Context } from '../../model/logical/context.ts';
import { pooledCache } from '../../model/logical/instance.ts';

/** The cache size for all mounts together, in characters: a few thousand typical profiles. */
const PROFILE_CHARACTERS_MAX: number = 1024 * 1024;

const profilesOf = pooledCache<Extensions>(PROFILE_CHARACTERS_MAX);

export function encoderOf({ env, instance }: Pick<Context, 'env' | 'instance'>): Encoder {
  return cachingEncoder(env, profilesOf(instance));
}
