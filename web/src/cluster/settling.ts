import { createStore, type Store } from '../session/store.ts';

/** Grows whenever this page has put back or revoked something. */
export const settlingStore: Store<number> = createStore(0);

export function noteSettling(): void {
  settlingStore.set(settlingStore.get() + 1);
}
