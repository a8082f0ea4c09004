/**
 * Where the browser stands, for the router. The browser cannot be asked to wait before it goes back, so a step back
 * from something unsaved is undone at once, and done again when the user agreed. Until then the page that shows does
 * not follow the address: it is what was last accepted.
 */
import { addressOf, inNamespace, namespaceOfQuery, namespaceStore } from '../session/namespace.ts';
import { createStore, type Store } from '../session/store.ts';
import { useStore } from '../session/use-store.ts';
import { afterSending, askBefore, isGuarded } from './guards.ts';

export type Place = { readonly path: string; readonly search: string };

/** Of the page that shows. */
const placeStore: Store<Place> = createStore<Place>({ path: '/', search: '' });

/** Entries of the tab's history are numbered, so that it is known how far a step went. */
let position = 0;

/** Number of the entry that the user agreed to go to; a step to any other one is asked about. */
let agreed: number | undefined;

/** Begins to follow the browser. Once, before anything is rendered. */
export function followHistory(): void {
  position = numberOf(history.state) ?? 0;
  history.replaceState({ at: position }, '');
  show();
  // Before all others that listen, as they must not hear of a step that is undone.
  window.addEventListener('popstate', stepped, true);
}

function stepped(event: PopStateEvent): void {
  const to = numberOf(event.state);
  if (to === undefined) {
    // A link to a part of the page made an entry.
    position += 1;
    history.replaceState({ at: position }, '');
    return;
  }
  const step = to - position;
  if (step === 0) {
    event.stopImmediatePropagation();
  } else if (agreed === to || !isGuarded()) {
    agreed = undefined;
    position = to;
    show();
  } else {
    event.stopImmediatePropagation();
    history.go(-step);
    askBefore(() => {
      agreed = to;
      history.go(step);
    });
  }
}

/** What the app does by itself, after logout or a change of role, replaces the address and is never held. */
function navigate(to: string, options: { readonly replace?: boolean } = {}): void {
  const go = (push: boolean): void => {
    if (push) position += 1;
    agreed = undefined;
    history[push ? 'pushState' : 'replaceState']({ at: position }, '', addressOf(to, namespaceStore.get()));
    show();
  };
  if (options.replace === true) go(false);
  else askBefore(() => go(true));
}

function numberOf(state: unknown): number | undefined {
  const at = typeof state === 'object' && state !== null && 'at' in state ? state.at : undefined;
  return typeof at === 'number' ? at : undefined;
}

/** An action of several requests ends in the namespace in which it began. */
function show(): void {
  const follow = (): void => {
    namespaceStore.set(namespaceOfQuery(location.search));
    // Pages write their query back, and must not bring along a namespace that was left meanwhile.
    placeStore.set({ path: location.pathname, search: addressOf(inNamespace(location.search, ''), '') });
  };
  if (namespaceOfQuery(location.search) === namespaceStore.get()) follow();
  else afterSending(follow);
}

/** For the router's `hook`. */
export function usePath(): [string, typeof navigate] {
  return [useStore(placeStore).path, navigate];
}

/** For the router's `searchHook`. */
export function useQuery(): string {
  return useStore(placeStore).search;
}

/** For the router's `hrefs`: a link that is copied or opened in a new tab keeps the namespace. */
export function hrefOf(to: string): string {
  return addressOf(to, namespaceStore.get());
}

/** The path of the page that shows, with its namespace. */
export function currentPath(): string {
  return hrefOf(placeStore.get().path);
}
