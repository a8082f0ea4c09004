/** The program of the thread that hashes the entries of a large snapshot. */
import { getPriority, setPriority } from 'node:os';
import { sumOfPiece } from '@holdfast/core/storage/archive/scan-check';
import { sha256 } from '../crypto/symmetric.ts';
import type { SumOperations } from '../snapshot/sum-thread.ts';
import { serve } from './serve.ts';

/** Beside one busy thread this leaves a quarter of a core, and requests go first. */
const NICE_STEPS = 5;
const NICE_MAX = 19;

// Only Linux has a priority for each thread.
if (process.platform === 'linux') {
  try {
    setPriority(Math.min(NICE_MAX, getPriority() + NICE_STEPS));
  } catch {
    // A sandbox may deny it. The sums are the same.
  }
}

serve({ sum: async (piece) => sumOfPiece(piece, sha256) } satisfies SumOperations);
