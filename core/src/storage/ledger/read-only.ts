/** A ledger over rows that never change, so that a barrier can read them. No read conflicts. */
import { AssertionError } from '../../base/assert.ts';
import { partial } from '../../base/partial.ts';
import type { Ledger, LedgerTransaction } from './ledger.ts';

export function readOnlyLedger(
  rows: Partial<Pick<LedgerTransaction, 'get' | 'range'>>,
  more: Partial<Pick<Ledger, 'head'>> = {},
): Ledger {
  const missing = (name: string): never => {
    throw new AssertionError(`these rows can only be read, and have no "${name}"`);
  };
  const never = () => () => undefined;
  const reading = partial<LedgerTransaction>(
    {
      ...rows,
      observe: () => undefined,
      unchanged: () => true,
      observeAll: () => undefined,
      allUnchanged: () => true,
    },
    missing,
  );
  return partial<Ledger>(
    { ...more, begin: () => reading, validate: async () => undefined, onChange: never, onReplace: never },
    missing,
  );
}
