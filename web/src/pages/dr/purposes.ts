/** The purpose of each guided operation, and the cluster on which it runs. */
import type { Workflow } from '@holdfast/api/failover';
import type { RunbookSection } from '@holdfast/api/manual';

type Purpose = {
  readonly title: string;
  readonly noun: string;
  readonly text: string;
  readonly runsOn: 'DR secondary' | 'former primary';
  readonly runbook: RunbookSection;
};

export const PURPOSES: Readonly<Record<Workflow, Purpose>> = {
  failover: {
    title: 'Failover',
    noun: 'failover',
    text: 'Use it when the primary is lost. A DR secondary takes over, without the writes that had not reached it.',
    runsOn: 'DR secondary',
    runbook: 'the-primary-is-down',
  },
  switchover: {
    title: 'Switchover',
    noun: 'switchover',
    text: 'Use it while both clusters are up. They swap roles without losing a write.',
    runsOn: 'DR secondary',
    runbook: 'planned-switchover',
  },
  follow: {
    title: 'Rejoin',
    noun: 'rejoin',
    text: 'Use it when a former primary is back. That cluster becomes a DR secondary of the current primary.',
    runsOn: 'former primary',
    runbook: 'the-old-primary-is-back',
  },
  failback: {
    title: 'Failback',
    noun: 'failback',
    text: 'Use it to make a former primary the primary again. It is a rejoin followed by a switchover.',
    runsOn: 'former primary',
    runbook: 'the-old-primary-is-back',
  },
};
