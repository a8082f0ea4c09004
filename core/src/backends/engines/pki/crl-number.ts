/**
 * CRL numbers never repeat or decrease (RFC 5280, 5.2.3). A failover or a restore may lose an unknown number of CRLs that clients
 * already have. So the numbers jump ahead to the time of that event, in microseconds: no mount signs that many CRLs.
 */

import type { EpochStart } from '../../../model/logical/context.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

/** If a clock is behind that of the previous event, the numbers still jump by this much. */
export const JUMP_MIN = 1_000_000;

/** Returns the lowest number that a CRL may have now. It is 1 for a cluster that was never promoted or restored. */
export function lowestListNumber(epochs: readonly EpochStart[]): number {
  return epochs
    .slice(1)
    .reduce((lowest, { time }) => Math.max(lowest + JUMP_MIN, 1000 * Math.floor(time)), 1);
}

/**
 * Returns the number of a unified CRL. Each cluster signs these itself, so they are numbered by time, and keep rising for a
 * client that switches clusters.
 */
export function unifiedListNumber(now: number): number {
  return 1000 * Math.floor(now);
}

/**
 * Stored with a mount that is recovered from a snapshot. It is shared, because the other clusters of a replication set have lost
 * their CRLs too, and their numbers must also jump.
 */
export type Recovered = { readonly lowestNumber: number; readonly lacksRevocations: boolean };

export const RECOVERED = 'recovered';

export function getRecovered(view: ReadTx): Promise<Recovered | undefined> {
  return getFrozenJson<Recovered>(view, RECOVERED);
}
