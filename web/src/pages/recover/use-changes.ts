/** Reads the pages of sys/recovery/changes while the page is open. */
import { sysRecoveryChanges } from '@holdfast/api/endpoints/sys-recovery';
import type { RecoveryChange, RecoveryChanges } from '@holdfast/api/recovery';
import { useEffect, useState } from 'react';
import { call } from '../../api/call.ts';
import { dataOf } from '../../api/use-typed-read.ts';

const CHANGES_MAX = 5000;

type Comparison = {
  readonly state: 'running' | 'done' | 'full' | 'failed';
  readonly changes: readonly RecoveryChange[];
  readonly error?: unknown;
};

export function useChanges(snapshot_id: string, prefix: string, withCreated: boolean): Comparison {
  const [comparison, setComparison] = useState<Comparison>({ state: 'running', changes: [] });
  useEffect(() => {
    const abort = new AbortController();
    const { signal } = abort;
    let changes: readonly RecoveryChange[] = [];
    const show = (state: Comparison['state'], error?: unknown) =>
      signal.aborted || setComparison({ state, changes, error });
    const read = async (): Promise<void> => {
      let cursor = '';
      do {
        show('running');
        const page: RecoveryChanges = dataOf(
          await call(sysRecoveryChanges, 'read', { snapshot_id, prefix, cursor }, { signal }),
        );
        changes = [...changes, ...page.changes.filter(({ change }) => withCreated || change !== 'created')];
        cursor = page.next;
      } while (cursor !== '' && changes.length < CHANGES_MAX);
      show(cursor === '' ? 'done' : 'full');
    };
    read().catch((error: unknown) => show('failed', error));
    return () => abort.abort();
  }, [snapshot_id, prefix, withCreated]);
  return comparison;
}
