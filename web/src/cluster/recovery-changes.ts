import { createStore, type Store } from '../session/store.ts';

/** A counter that is incremented whenever this page has put back or revoked something, so that lists reload. */
export const recoveryChangesStore: Store<number> = createStore(0);

export function noteRecoveryChange(): void {
  recoveryChangesStore.set(recoveryChangesStore.get() + 1);
}
