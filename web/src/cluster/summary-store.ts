/**
 * Holds the health summary of the whole deployment: which cluster serves, and its problems in order of urgency.
 * `summary-watch.ts` collects it, and the pages only display it.
 */
import type { Summary } from '@holdfast/api/summary/summarize';
import { useLayoutEffect } from 'react';
import { createStore, type Store } from '../session/store.ts';
import { useStore } from '../session/use-store.ts';
import type { StatusLabel } from './labels.ts';

/** The latest summary. Undefined before the first poll, and while the server does not respond. */
export const summaryStore: Store<Summary | undefined> = createStore<Summary | undefined>(undefined);

/** Whether the open page displays the summary. It is then collected more often, and no banner repeats it. */
export const summaryShownStore: Store<boolean> = createStore(false);

const HEALTH: Readonly<Record<Summary['health'], StatusLabel>> = {
  ok: { text: 'OK', tone: 'success' },
  unknown: { text: 'Unknown', tone: 'neutral' },
  warning: { text: 'Warning', tone: 'warning' },
  critical: { text: 'Critical', tone: 'danger' },
};

/**
 * The kinds of warning that count as an incident: those about a site that is lost or has yet to return. Other warnings can last
 * for a long time, and must not hide the page.
 */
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
 * Returns the overall health label. It is OK if a cluster serves and there are no problems, even if some checks could not run.
 * That is normal here, because the browser sends no token to the other site.
 */
export function healthOf({ health, serving, problems }: Summary): StatusLabel {
  return HEALTH[serving !== null && problems.length === 0 ? 'ok' : health];
}

/** Whether the first problem is an incident. A start page then shows only that problem, and collapses the rest. */
export function isIncident(summary: Summary | undefined): boolean {
  const first = summary?.problems[0];
  return first !== undefined && (first.severity === 'critical' || INCIDENTS.includes(first.kind));
}
