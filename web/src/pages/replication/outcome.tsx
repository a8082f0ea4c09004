/** The row selection of a list of lost writes, and the outcome of putting them back. */
import { useEffect, useState } from 'react';
import { noteRecoveryChange, recoveryChangesStore } from '../../cluster/recovery-changes.ts';
import { Notice } from '../../components/page.tsx';

/** The outcome of a bulk operation: how many items succeeded, and a line for each that failed. */
export type Outcome = { readonly title: string; readonly failures: readonly string[] };

type List = { readonly complete: boolean; readonly reason: string };

/**
 * Holds the selected rows and the outcome of a bulk operation. `settle` runs the operation and shows its outcome. `again` is
 * called to reload `list` whenever this page has put back something.
 */
export function useBulkAction(list: List | undefined, again: () => void) {
  useEffect(() => recoveryChangesStore.subscribe(again), [again]);
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  const [outcome, setOutcome] = useState<Outcome>();
  const settle = async (operation: () => Promise<Outcome>): Promise<void> => {
    setOutcome(undefined);
    setOutcome(await operation());
    setPicked(new Set());
    noteRecoveryChange();
  };
  const notices = (
    <>
      {outcome && (
        <Notice tone={outcome.failures.length === 0 ? 'success' : 'warning'} live title={outcome.title}>
          {outcome.failures.map((line) => (
            <p key={line}>{line}</p>
          ))}
        </Notice>
      )}
      {list?.complete === false && (
        <Notice tone="warning" title="This list may be incomplete.">
          {list.reason}
        </Notice>
      )}
    </>
  );
  return { picked, setPicked, settle, notices };
}
