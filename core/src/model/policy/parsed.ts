/** Parsed policies by their text: a policy that was parsed on write is not parsed again on first use. */

import { PARSED_POLICY_CACHE_MAX } from '../../base/limits.ts';
import type { Memory, Slot } from '../../base/memory.ts';
import type { Namespace } from '../../base/namespace.ts';
import { inTurns, type Pace } from '../../base/pace.ts';
import { SharedCache } from '../../base/shared-cache.ts';
import { ownerOf } from '../../base/shares.ts';
import { type ParsedPolicy, readPolicy } from './policy.ts';

/** Holds promises, so that concurrent requests share one parse. */
const BY_TEXT: Slot<SharedCache<Promise<ParsedPolicy>>> = {
  create: () => new SharedCache(PARSED_POLICY_CACHE_MAX),
};

/** The policy of `text`. Rejects with Refusal 400 for an invalid one. */
export function parsedPolicy(
  memory: Memory,
  namespace: Namespace | undefined,
  text: string,
  pace: Pace,
): Promise<ParsedPolicy> {
  const byText = memory.of(BY_TEXT);
  const known = byText.get(text);
  if (known !== undefined) return known;
  const policy = inTurns(readPolicy(text), pace);
  byText.set(ownerOf(namespace, ''), text, policy);
  policy.catch(() => {
    if (byText.get(text) === policy) byText.delete(text);
  });
  return policy;
}
