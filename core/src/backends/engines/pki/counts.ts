/**
 * Counts certificates by scanning their storage keys, because a stored counter would make all issuances of a mount conflict. A
 * million keys take seconds, so readers share one scan, and a large count is cached for a while.
 */

import type { Slot } from '../../../base/memory.ts';
import { nowFor } from '../../../base/steady-clock.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { keyPages } from './stored.ts';

/** A count below this is recomputed for each reader. */
const LARGE_KEYS = 10_000;
/** How long a count is cached per key: five minutes for a million, of which counting takes a few percent. */
const KEPT_MS_PER_KEY = 0.3;

type Source = Pick<ExternalContext, 'read' | 'env' | 'instance'>;
type Count = { readonly total: Promise<number>; readonly begun: number; keptUntil: number };

const COUNTS_BY_PREFIX: Slot<Map<string, Count>> = { create: () => new Map() };

/** The number of keys below `prefix`, by a count that began at `since` or later. */
export async function keyCount(source: Source, prefix: string, since = 0): Promise<number> {
  const { env } = source;
  const counts = source.instance.memory(COUNTS_BY_PREFIX);
  const known = counts.get(prefix);
  if (known !== undefined && known.begun >= since && nowFor(env.clock, known.begun) < known.keptUntil)
    return known.total;
  const count = { total: scan(source, prefix), begun: env.clock.now(), keptUntil: Number.POSITIVE_INFINITY };
  counts.set(prefix, count);
  const total = await count.total.catch(() => 0);
  count.keptUntil = env.clock.now() + total * KEPT_MS_PER_KEY;
  if (total < LARGE_KEYS) counts.delete(prefix);
  return count.total;
}

async function scan(source: Source, prefix: string): Promise<number> {
  let total = 0;
  for await (const keys of keyPages(source, prefix)) total += keys.length;
  return total;
}
