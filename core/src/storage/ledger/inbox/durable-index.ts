/**
 * The durable position of a ledger. A secondary first stores received WAL entries in an inbox, so this can be ahead of the last
 * applied entry.
 */
import type { Ledger } from '../ledger.ts';

/** Index of the last WAL entry on this disk, applied or not. */
export function durableIndex(ledger: Pick<Ledger, 'head' | 'inbox'>): number {
  return Math.max(ledger.head().index, ledger.inbox?.lastIndex ?? 0);
}
