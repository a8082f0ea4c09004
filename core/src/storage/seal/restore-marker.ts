/**
 * Records that a restore that needs key shares is pending or has failed. The marker is stored in the data that the
 * restore is to replace (docs/formats/restore-marker.md). It is stored in clear, because a sealed node reports it, and so it
 * names no path of the snapshot.
 */
import type { RestoreProgress } from '@holdfast/api/conversion-status';
import { type Bytes, text, utf8 } from '../../base/bytes.ts';
import { RESTORE_MARKER_KEY } from '../barrier/barrier.ts';
import type { Ledger } from '../ledger/ledger.ts';
import type { SealStatus } from './control.ts';

export type RestoreMarker = RestoreProgress & {
  readonly id: string;
  /** ms since 1970. */
  readonly time: number;
  /** The key shares of the source cluster. */
  readonly keys: Pick<SealStatus, 'shares' | 'threshold' | 'progress'>;
};

export function decodeMarker(stored: Bytes | undefined): RestoreMarker | undefined {
  return stored && JSON.parse(text(stored));
}

export async function readMarker(ledger: Ledger): Promise<RestoreMarker | undefined> {
  return decodeMarker(await ledger.begin().get(RESTORE_MARKER_KEY));
}

/** Writes the marker, or deletes it if `marker` is undefined. */
export async function writeMarker(ledger: Ledger, marker: RestoreMarker | undefined): Promise<void> {
  const transaction = ledger.begin();
  if (marker === undefined) transaction.delete(RESTORE_MARKER_KEY);
  else transaction.put(RESTORE_MARKER_KEY, utf8(JSON.stringify(marker)));
  await ledger.commit(transaction);
}
