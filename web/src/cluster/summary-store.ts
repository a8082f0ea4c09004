/** The summary of the deployment, while a page shows it. The rest of the page reads it here, without loading the code that collects it. */
import type { Summary } from '@holdfast/api/summary/summarize';
import { createStore, type Store } from '../session/store.ts';
import { useStore } from '../session/use-store.ts';

export const summaryStore: Store<Summary | undefined> = createStore<Summary | undefined>(undefined);

/** Whether the summary sees a primary serve. The page must not suggest a failover then. */
export function useSeenServing(): boolean {
  return Boolean(useStore(summaryStore)?.serving);
}
