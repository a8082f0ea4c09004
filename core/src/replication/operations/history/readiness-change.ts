/** The event for a change of readiness. */
import type { CheckState, Readiness } from '@holdfast/api/failover';
import type { ClusterHistory } from './history.ts';

const LABEL_AND_LEVEL = { go: ['pass', 'info'], warn: ['warn', 'warn'], stop: ['fail', 'error'] } as const;

/** One sample of readiness; undefined without replication. */
export type ReadinessSample = Pick<Readiness<string>, 'state' | 'summary' | 'checks'> | undefined;

/** Returns a function to call with each sample, which announces changes: another state, or other checks that do not pass. */
export function readinessAnnouncer(history: ClusterHistory): (sample: ReadinessSample) => void {
  let last: { readonly state: CheckState; readonly checks: string } | undefined;
  return (sample) => {
    const before = last;
    const failing = sample?.checks.filter(({ state }) => state !== 'go').map(({ name }) => name);
    const checks = [...new Set(failing)].sort().join();
    last = sample && { state: sample.state, checks };
    if (sample === undefined || (before?.state === sample.state && before.checks === checks)) return;
    const [state, level] = LABEL_AND_LEVEL[sample.state];
    history.announce({ kind: 'readiness-changed', level, text: sample.summary, details: { state, checks } });
  };
}
