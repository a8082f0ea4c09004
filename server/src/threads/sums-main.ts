/** The program of the thread that hashes the entries of a large snapshot. */
import { getPriority, setPriority } from 'node:os';
import { sumOfPiece } from '@holdfast/core/storage/archive/scan-check';
import { sha256 } from '../crypto/symmetric.ts';
import type { SumOperations } from '../snapshot/sum-thread.ts';
import { serve } from './serve.ts';

/**
 * How far the thread lowers its priority. Next to one busy thread it still gets a quarter of a core, and requests take
 * precedence.
 */
const NICE_STEPS = 5;
const NICE_MAX = 19;

// Only Linux has a priority for each thread.
if (process.platform === 'linux') {
  try {
    setPriority(Math.min(NICE_MAX, getPriority() + NICE_STEPS));
  } catch {
    // A sandbox may forbid the change. Hashing works without it.
  }
}

serve({ sum: async (piece) => sumOfPiece(piece, sha256) } satisfies SumOperations);
