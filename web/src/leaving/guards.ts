/** Navigation guards: they track what would be lost by leaving the page, and ask for confirmation first. */
import { createStore, type Store } from '../session/store.ts';

/** The text of the confirmation prompt. */
export type Loss = { readonly title: string; readonly text: string };

export const UNSAVED: Loss = {
  title: 'Leave without saving?',
  text: 'Your changes on this page will be lost.',
};

/** A navigation that awaits the user's confirmation. */
export type Leaving = Loss & { readonly go: () => void };

/** What would be lost by leaving now. The prompt shows the first entry. */
const losses = new Map<symbol, Loss>();

/** The number of requests being sent. A navigation that follows from one is the app's own, and is not guarded. */
let sending = 0;

const waiting: (() => void)[] = [];

export const leavingStore: Store<Leaving | undefined> = createStore<Leaving | undefined>(undefined);

/** Becomes true the first time that something could be lost. The confirmation dialog is not needed before that. */
export const guardedStore: Store<boolean> = createStore(false);

/** Reports whether there are unsaved changes, including ones that are being sent. */
export function isUnsaved(): boolean {
  return losses.size > 0;
}

/** Whether a navigation needs confirmation now: something would be lost, and no request is being sent. */
export function isGuarded(): boolean {
  return losses.size > 0 && sending === 0;
}

/** Calls `go` at once if nothing would be lost, and otherwise after the user confirms. */
export function confirmBeforeLeaving(go: () => void): void {
  const [loss] = losses.values();
  if (loss === undefined || !isGuarded()) go();
  else confirmLeaving(loss, go);
}

/** Shows the prompt for `loss`, and calls `go` if the user confirms. */
export function confirmLeaving(loss: Loss, go: () => void): void {
  guardedStore.set(true);
  leavingStore.set({ ...loss, go });
}

/** Runs `act` with the guards suspended, so that its navigations, such as to the page of a new item, need no confirmation. */
export async function whileSending<T>(act: () => Promise<T>): Promise<T> {
  sending += 1;
  try {
    return await act();
  } finally {
    sending -= 1;
    if (sending === 0) for (const step of waiting.splice(0)) step();
  }
}

/** Runs `step` now, or once all requests have ended. */
export function afterSending(step: () => void): void {
  if (sending === 0) step();
  else waiting.push(step);
}

/**
 * Guards the page until the returned function is called: leaving it needs confirmation, and the browser asks before it closes the
 * tab.
 */
export function guard(loss: Loss): () => void {
  const key = Symbol('loss');
  losses.set(key, loss);
  guardedStore.set(true);
  return () => {
    losses.delete(key);
    // A logout dismisses an open prompt, so the next login does not show it again.
    if (losses.size === 0) leavingStore.set(undefined);
  };
}
