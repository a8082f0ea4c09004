/**
 * How many times longer a backup's work takes on this CPU than core estimates. SHA-256 represents that work, and varies most
 * among CPUs.
 */
import { hash } from 'node:crypto';
import type { Clock } from '@holdfast/core/base/env';

/** The SHA-256 throughput for a factor of 1. A CPU core with SHA instructions reaches it, and one without about a quarter. */
const REFERENCE_BYTES_PER_MS = 1_200_000;
/** Bounds the effect of a disturbed measurement. */
const FACTOR_MAX = 4;
const PROBE_BYTES = 120_000;
const PROBES = 5;

/**
 * Measures the factor, from 1 to FACTOR_MAX, in a few milliseconds. The fastest probe counts, because the others may have been
 * preempted.
 */
export function measureCpuFactor(clock: Pick<Clock, 'monotonic'>): number {
  const bytes = new Uint8Array(PROBE_BYTES);
  const times = Array.from({ length: PROBES }, () => {
    const begun = clock.monotonic();
    hash('sha256', bytes);
    return clock.monotonic() - begun;
  });
  return Math.min(FACTOR_MAX, Math.max(1, (Math.min(...times) * REFERENCE_BYTES_PER_MS) / PROBE_BYTES));
}
