/** Reads the fields that Vault's token leases and secret leases in `sys/expire/id/` have in common. */
import type { Stored } from '../../source/stored.ts';

export const LEASES = 'sys/expire/id/';
export const LEASES_BY_TOKEN = 'sys/expire/token/';

const CLOCK_READS_APART_MS_MAX = 1000;

/**
 * Returns the time of a lease's last renewal. A renewal without an increment repeats the last TTL, which Holdfast computes from
 * this time and the expiry. Vault reads its clock once for each, so an hour would become 59m59s.
 */
export function lastRenewalOf(lease: Stored, ttlMs: number): number | undefined {
  const renewed = lease.time('last_renewal_time');
  const exact = (lease.time('expire_time') ?? 0) - ttlMs;
  return renewed !== undefined && Math.abs(renewed - exact) < CLOCK_READS_APART_MS_MAX ? exact : renewed;
}
