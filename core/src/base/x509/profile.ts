/** Encoding a profile is a call to the library's thread (decision 0045), so those who issue many certificates cache it. */
import type { Env } from '../env.ts';
import type { Libraries } from '../libraries.ts';
import type { Cache } from '../recently-used.ts';
import type { Extensions } from './write-values.ts';

/** What signing a certificate needs. An `Env` is one without a cache. */
export type Encoder = Pick<Env, 'crypto'> & { readonly libraries: Pick<Libraries, 'encodeProfile'> };

/** The weight of an entry in `cache` is the length of its key. */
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
