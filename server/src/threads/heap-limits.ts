/** The size of a thread's young generation, which is most of the memory of a thread that keeps little. */
import { setFlagsFromString } from 'node:v8';
import type { ResourceLimits } from 'node:worker_threads';

/** In MiB. V8 also lets the old generation grow by three times this size between collections. */
const SEMI_SPACE = { requests: 4, helper: 1 } as const;
/** V8 counts two semi-spaces, and as much as one for large objects. */
const SEMI_SPACES = 3;

/** The `resourceLimits` of a worker that is about to start. */
export function heapLimitsOf(kind: keyof typeof SEMI_SPACE): ResourceLimits {
  // Clear the flag, which would override the limits. V8 reads it only when it creates a heap, so the main thread keeps its size.
  setFlagsFromString('--max-semi-space-size=0');
  return { maxYoungGenerationSizeMb: SEMI_SPACES * SEMI_SPACE[kind] };
}
