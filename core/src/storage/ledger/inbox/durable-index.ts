/** The durable position of a ledger, which is ahead of its head while its inbox holds a backlog. */
import type { Ledger } from '../ledger.ts';

/** Index of the last WAL entry on this disk, applied or not. */
export function durableIndex(ledger: Pick<Ledger, 'head' | 'inbox'>): number {
  return Math.max(ledger.head().index, ledger.inbox?.lastIndex ?? 0);
}
