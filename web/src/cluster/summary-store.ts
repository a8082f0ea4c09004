/** The summary of the deployment. `summary-watch.ts` collects it, and the pages only display it. */
import type { Summary } from '@holdfast/api/summary/summarize';
import { useLayoutEffect } from 'react';
import { createStore, type Store } from '../session/store.ts';
import { useStore } from '../session/use-store.ts';
import type { StatusLabel } from './labels.ts';

/** Undefined before the first round, and while the server does not respond. */
export const summaryStore: Store<Summary | undefined> = createStore<Summary | undefined>(undefined);

/** Whether the open page displays the summary. It is then collected more often, and no banner repeats it. */
export const summaryShownStore: Store<boolean> = createStore(false);

const HEALTH: Readonly<Record<Summary['health'], StatusLabel>> = {
  ok: { text: 'OK', tone: 'success' },
  unknown: { text: 'Unknown', tone: 'neutral' },
  warning: { text: 'Warning', tone: 'warning' },
  critical: { text: 'Critical', tone: 'danger' },
};

/** The warnings of a site that is lost or has yet to return. Other warnings can last, and must not hide the page. */
const INCIDENTS: readonly Summary['problems'][number]['kind'][] = [
  'secondary-down',
  'link-down',
  'old-primary-away',
  'fenced',
  'lost-writes',
  'quorum',
  'sealed',
];

/** Returns the summary, and marks it as displayed while the calling component is mounted. */
export function useShownSummary(): Summary | undefined {
  useLayoutEffect(() => {
    summaryShownStore.set(true);
    return () => summaryShownStore.set(false);
  }, []);
  return useStore(summaryStore);
}

/**
 * Returns the overall health label. A browser sends no token to another site, so even a healthy pair has unchecked parts. If a
 * cluster serves and there are no problems, the label is OK.
 */
export function healthOf({ health, serving, problems }: Summary): StatusLabel {
  return HEALTH[serving !== null && problems.length === 0 ? 'ok' : health];
}

/** Whether the first problem is an incident. A start page then shows only that problem, and collapses the rest. */
export function isIncident(summary: Summary | undefined): boolean {
  const first = summary?.problems[0];
  return first !== undefined && (first.severity === 'critical' || INCIDENTS.includes(first.kind));
}
