/** What would be lost by leaving the page, and the question that is asked before. */
import { createStore, type Store } from '../session/store.ts';

/** The question. */
export type Loss = { readonly title: string; readonly text: string };

export const UNSAVED: Loss = {
  title: 'Leave without saving?',
  text: 'Your changes on this page will be lost.',
};

/** A step that waits for the user's word. */
export type Leaving = Loss & { readonly go: () => void };

/** What would be lost now; the first one is asked about. */
const losses = new Map<symbol, Loss>();

/** Whether something is being sent: what follows from that is the app's own step and no loss. */
let sending = 0;

const waiting: (() => void)[] = [];

export const leavingStore: Store<Leaving | undefined> = createStore<Leaving | undefined>(undefined);

/** True from the first moment at which there was something to lose: until then nobody needs the dialog. */
export const guardedStore: Store<boolean> = createStore(false);

/** Also while something is being sent. */
export function isUnsaved(): boolean {
  return losses.size > 0;
}

export function isGuarded(): boolean {
  return losses.size > 0 && sending === 0;
}

/** Does `go` at once when nothing is lost by it, else once the user agreed. */
export function askBefore(go: () => void): void {
  const [loss] = losses.values();
  if (loss === undefined || !isGuarded()) go();
  else ask(loss, go);
}

export function ask(loss: Loss, go: () => void): void {
  guardedStore.set(true);
  leavingStore.set({ ...loss, go });
}

/** Steps that `act` takes, such as to the page of what was created, are not asked about. */
export async function whileSending<T>(act: () => Promise<T>): Promise<T> {
  sending += 1;
  try {
    return await act();
  } finally {
    sending -= 1;
    if (sending === 0) for (const step of waiting.splice(0)) step();
  }
}

/** At once, or when all that is being sent has ended. */
export function afterSending(step: () => void): void {
  if (sending === 0) step();
  else waiting.push(step);
}

/** Until the answer is called, pages are left only after the question, and the browser asks before it closes the tab. */
export function guard(loss: Loss): () => void {
  const mine = Symbol('loss');
  losses.set(mine, loss);
  guardedStore.set(true);
  return () => {
    losses.delete(mine);
    // A logout while the question stands answers it: the next login does not ask again.
    if (losses.size === 0) leavingStore.set(undefined);
  };
}
