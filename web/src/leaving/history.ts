/**
 * The browser location for the router, with navigation guards. The browser cannot be made to wait before it goes back, so a back
 * step from an unsaved page is undone at once, and repeated when the user confirms. Until then the last accepted route stays on
 * screen, whatever the URL says.
 */
import { addressOf, inNamespace, namespaceOfQuery, namespaceStore } from '../session/namespace.ts';
import { createStore, type Store } from '../session/store.ts';
import { useStore } from '../session/use-store.ts';
import { afterSending, confirmBeforeLeaving, isGuarded } from './guards.ts';

export type Route = { readonly path: string; readonly search: string };

/** The route of the current page. */
const routeStore: Store<Route> = createStore<Route>({ path: '/', search: '' });

/** Entries of the tab's history are numbered, so that it is known how far a step went. */
let position = 0;

/** The number of the history entry that the user has confirmed going to. A step to any other entry needs confirmation. */
let agreed: number | undefined;

/** Starts tracking the browser's history. Call it once, before anything is rendered. */
export function followHistory(): void {
  position = numberOf(history.state) ?? 0;
  history.replaceState({ at: position }, '');
  publishLocation();
  // This listener runs first, because the others must not see a step that is undone.
  window.addEventListener('popstate', onPopState, true);
}

function onPopState(event: PopStateEvent): void {
  const to = numberOf(event.state);
  if (to === undefined) {
    // A fragment link has added an entry.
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
    publishLocation();
  } else {
    event.stopImmediatePropagation();
    history.go(-step);
    confirmBeforeLeaving(() => {
      agreed = to;
      history.go(step);
    });
  }
}

/** The app's own navigations, after a logout or a role change, replace the URL and are never guarded. */
function navigate(to: string, options: { readonly replace?: boolean } = {}): void {
  const go = (push: boolean): void => {
    if (push) position += 1;
    agreed = undefined;
    history[push ? 'pushState' : 'replaceState']({ at: position }, '', addressOf(to, namespaceStore.get()));
    publishLocation();
  };
  if (options.replace === true) go(false);
  else confirmBeforeLeaving(() => go(true));
}

function numberOf(state: unknown): number | undefined {
  const at = typeof state === 'object' && state !== null && 'at' in state ? state.at : undefined;
  return typeof at === 'number' ? at : undefined;
}

/**
 * Publishes the browser's URL to the stores. A change of namespace waits for the requests in progress, so that an action of
 * several requests ends in the namespace in which it began.
 */
function publishLocation(): void {
  const follow = (): void => {
    namespaceStore.set(namespaceOfQuery(location.search));
    // Remove the namespace from the query. Pages write their query back to the URL, and must not restore a namespace that the
    // user has left.
    routeStore.set({ path: location.pathname, search: addressOf(inNamespace(location.search, ''), '') });
  };
  if (namespaceOfQuery(location.search) === namespaceStore.get()) follow();
  else afterSending(follow);
}

/** Returns the current path and the navigate function. Used as the router's `hook`. */
export function usePath(): [string, typeof navigate] {
  return [useStore(routeStore).path, navigate];
}

/** Returns the current query string. Used as the router's `searchHook`. */
export function useQuery(): string {
  return useStore(routeStore).search;
}

/** Builds link targets for the router's `hrefs`, so that a link that is copied or opened in a new tab keeps the namespace. */
export function hrefOf(to: string): string {
  return addressOf(to, namespaceStore.get());
}

/** The path of the current page, with its namespace. */
export function currentPath(): string {
  return hrefOf(routeStore.get().path);
}
