/**
 * Caches encoded certificate profiles for engines that issue many certificates, because encoding one is a call to another thread
 * (decision 0045). A profile is the set of extensions that all certificates of a role have in common.
 */
import type { Env } from '../env.ts';
import type { Libraries } from '../libraries.ts';
import type { Cache } from '../recently-used.ts';
import type { Extensions } from './write-values.ts';

/** The dependencies for signing a certificate. An `Env` is an Encoder without a cache. */
export type Encoder = Pick<Env, 'crypto'> & { readonly libraries: Pick<Libraries, 'encodeProfile'> };

/** Wraps an Encoder with `cache`. The weight of an entry is the length of its key. */
export function cachingEncoder({ crypto, libraries }: Encoder, cache: Cache<Extensions>): Encoder {
  const encodeProfile: Libraries['encodeProfile'] = async (profile) => {
    const key = JSON.stringify(profile);
    const known = cache.get(key);
    if (known !== undefined) return known;
    const extensions = await libraries.encodeProfile(profile);
    cache.set(key, extensions, key.length);
    return extensions;
  };
  return { crypto, libraries: { encodeProfile } };
}
