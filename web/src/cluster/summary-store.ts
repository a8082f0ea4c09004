/** The summary of the deployment, while a page shows it. The header reads it here, without loading the code that collects it. */
import type { Summary } from '@holdfast/api/summary/summarize';
import { createStore, type Store } from '../session/store.ts';

export const summaryStore: Store<Summary | undefined> = createStore<Summary | undefined>(undefined);
