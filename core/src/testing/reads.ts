/** Counts the storage reads of a request, by the metrics of the barrier. */
import type { TestEnv } from '../base/testing/env.ts';

/** A value is cached from its second use at the latest. */
const WARM_UPS = 3;

/** The reads of `request` once the caches have what it needs, hits included. */
export async function warmReads({ metrics }: TestEnv, request: () => Promise<unknown>): Promise<number> {
  const reads = () => (metrics.value('vault.cache.hit') ?? 0) + (metrics.value('vault.cache.miss') ?? 0);
  for (let n = 0; n < WARM_UPS; n++) await request();
  const before = reads();
  await request();
  return reads() - before;
}
