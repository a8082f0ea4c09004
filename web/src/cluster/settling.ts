/** Whether anything is left to do about the lost writes. The status counts stranded records, also those that were put back. */
import { readLostWork } from '@holdfast/api/summary/collect';
import { readerUntil } from '../api/reader.ts';
import { createStore, type Store } from '../session/store.ts';

/** Grows whenever this page has put back or revoked something. */
export const settlingStore: Store<number> = createStore(0);

export function noteSettling(): void {
  settlingStore.set(settlingStore.get() + 1);
}

/** Every write that can be put back is in place, and no revoked credential works. False for a token that may not ask. */
export async function isSettled(signal: AbortSignal): Promise<boolean> {
  const work = await readLostWork(readerUntil(signal));
  signal.throwIfAborted();
  if (!work?.isComplete) return false;
  return work.revocable + work.undecided === 0 && work.sets.every((set) => set.ready + set.undecided === 0);
}
