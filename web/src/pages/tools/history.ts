/** The commands of the console. They may hold secrets, so they stay in memory and end with the session. */
import { namespaceStore } from '../../session/namespace.ts';
import { currentToken, sessionStore } from '../../session/session.ts';
import { createStore } from '../../session/store.ts';

const LINES_MAX = 100;

/** The newest first. */
export const historyStore = createStore<readonly string[]>([]);

export function remember(line: string): void {
  const lines = historyStore.get();
  if (lines[0] !== line) historyStore.set([line, ...lines].slice(0, LINES_MAX));
}

let owner = currentToken();
sessionStore.subscribe(() => {
  if (owner !== currentToken()) historyStore.set([]);
  owner = currentToken();
});
// Clear the history when the namespace changes, because the same command would act on other data there.
namespaceStore.subscribe(() => historyStore.set([]));
