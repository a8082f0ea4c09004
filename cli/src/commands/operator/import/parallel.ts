/** Enough to hide the round trips to both servers, while leaving the source capacity for its clients. */
const REQUESTS_MAX = 8;

/**
 * `items.map(work)` with limited concurrency. After a failure no more work starts, and the error is thrown once the running work
 * has ended.
 */
export async function inParallel<T, U>(
  items: readonly T[],
  work: (item: T) => Promise<U>,
): Promise<readonly U[]> {
  const results: U[] = [];
  const failures: unknown[] = [];
  const waiting = items.entries();
  const worker = async (): Promise<void> => {
    for (const [at, item] of waiting) {
      if (failures.length > 0) return;
      results[at] = await work(item);
    }
  };
  await Promise.all(
    Array.from({ length: REQUESTS_MAX }, () => worker().catch((error) => failures.push(error))),
  );
  if (failures.length > 0) throw failures[0];
  return results;
}
