/** The library encodes each profile once (decision 0045). */
import type { Profile } from '../base/certificate-profile.ts';
import type { Env } from '../base/env.ts';
import { RecentlyUsed } from '../base/recently-used.ts';
import type { Extensions } from './write-values.ts';

/** Letters of the profiles that are kept: some thousand usual ones. */
const KEPT_LETTERS_MAX: number = 1024 * 1024;
const kept = new RecentlyUsed<Extensions>(KEPT_LETTERS_MAX);

export async function profileExtensions(
  { libraries }: Pick<Env, 'libraries'>,
  profile: Profile,
): Promise<Extensions> {
  const key = JSON.stringify(profile);
  const known = kept.get(key);
  if (known !== undefined) return known;
  const extensions = await libraries.encodeProfile(profile);
  kept.set(key, extensions, key.length);
  return extensions;
}
