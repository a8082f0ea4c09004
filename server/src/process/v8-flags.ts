/** The V8 flags with which the server runs. Most tune the garbage collector for low memory use and short pauses. */

/** How far the heap may grow between two full collections. A running server may lower it: see `memory-pressure.ts`. */
export const HEAP_GROWTH_PERCENT_MAX = 50;
export const HEAP_GROWTH_FLAG: string = heapGrowthFlag(HEAP_GROWTH_PERCENT_MAX);

export function heapGrowthFlag(percent: number): string {
  return `--heap-growing-percent=${percent}`;
}

/**
 * V8's settings, as `bin/holdfast` passes them. The build compiles under the same flags, or V8 would refuse its code.
 *
 * On a large machine V8 lets the young generation grow to 128 MB, and the old one to four times what is alive. These flags
 * make that 16 MB, and one and a half times. A young generation that survives whole is then copied in some 10 ms.
 * The young generation has its size at once, and the first full collection waits for 64 MB: a start needs neither collection.
 * They set no limit to what is alive.
 */
export const V8_FLAGS: readonly string[] = [
  '--min-semi-space-size=8',
  '--max-semi-space-size=8',
  '--initial-old-space-size=64',
  HEAP_GROWTH_FLAG,
  // Buffers count like objects. Under a limit of their own, each large body makes V8 mark the heap in a few long steps.
  '--external-memory-accounted-in-global-limit',
  // Requests are started in batches that outlive one collection. With pretenuring, V8 would then allocate the objects of all
  // later requests in the old generation.
  '--no-allocation-site-pretenuring',
  // A collection in idle time would drop the hidden classes of request objects, and with them nearly all optimized code.
  '--no-memory-reducer',
  '--retain-maps-for-n-gc=1000',
  // On a small machine, four helpers of the collector take the processor from the main thread for 100 ms.
  '--v8-pool-size=1',
  // V8 would optimize the bytecode of each pattern, and replace it with machine code at the second use.
  '--no-regexp-peephole-optimization',
];
