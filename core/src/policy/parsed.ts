/** Parsed policies by their text: what was read when it was written is not read again at its first use. */
import { PARSED_POLICY_CACHE_MAX } from '../base/limits.ts';
import { inTurns, type Pace } from '../base/pace.ts';
import { RecentlyUsed } from '../base/recently-used.ts';
import { type ParsedPolicy, readPolicy } from './policy.ts';

/** Also those that are being read: a thousand requests of one token wait for one reading. */
const byText = new RecentlyUsed<Promise<ParsedPolicy>>(PARSED_POLICY_CACHE_MAX);

/** The policy of `text`. Rejects with Refusal 400 for one that is wrong. */
export function parsedPolicy(text: string, pace: Pace): Promise<ParsedPolicy> {
  const known = byText.get(text);
  if (known !== undefined) return known;
  const policy = inTurns(readPolicy(text), pace);
  byText.set(text, policy);
  policy.catch(() => {
    if (byText.get(text) === policy) byText.delete(text);
  });
  return policy;
}

export function forgetParsed(): void {
  byText.clear();
}
