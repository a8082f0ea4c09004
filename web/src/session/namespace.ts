/** The namespace that the page shows. It is in the address as `?namespace=`, without a trailing slash; '' is the root. */
import { createStore, type Store } from './store.ts';

const PARAMETER = 'namespace';

/** The current namespace, which follows the URL. Requests go there unless they name another one. */
export const namespaceStore: Store<string> = createStore('');

/** The namespace of the session's token. It outlives the session, so that the next login is offered there. */
export const homeStore: Store<string> = createStore('');

/** The listener's `chroot_namespace`. The page names namespaces from the real root, as the server's responses do. */
export const chrootStore: Store<string> = createStore('');

/** Records the listener's chroot namespace from a response that reports it. */
export function learnChroot(data: Readonly<Record<string, unknown>>): void {
  chrootStore.set(parseNamespace(String(data['chroot_namespace'] ?? '')));
}

/** Returns the value of X-Vault-Namespace for a namespace: its path relative to the listener's chroot namespace. */
export function namespaceHeader(namespace: string): string {
  const chroot = chrootStore.get();
  return isWithin(namespace, chroot) ? namespace.slice(chroot.length).replace(/^\//, '') : namespace;
}

/** Counts the namespaces that this tab created, deleted or unlocked. */
export const namespacesChanged: Store<number> = createStore(0);

export function noteNamespaceChange(): void {
  namespacesChanged.set(namespacesChanged.get() + 1);
}

/** Parses a namespace as a user or the server writes it. */
export function parseNamespace(text: string): string {
  const names = text
    .toWellFormed()
    .split('/')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  return names.slice(names[0] === 'root' ? 1 : 0).join('/');
}

export function namespaceOfQuery(search: string): string {
  return parseNamespace(new URLSearchParams(search).get(PARAMETER) ?? '');
}

export function namespaceLabel(namespace: string): string {
  return namespace || 'root';
}

/** Returns the full path of the namespace at `path` below `parent`. */
export function childOf(parent: string, path: string): string {
  return parseNamespace(`${parent}/${path}`);
}

/** Returns a namespace's ancestors, from the parent to the root. */
export function ancestorsOf(namespace: string): readonly string[] {
  const names = namespace === '' ? [] : namespace.split('/');
  return names.map((_, at) => names.slice(0, at).join('/')).reverse();
}

/** Whether `inner` is `outer` or one of its descendants. */
export function isWithin(inner: string, outer: string): boolean {
  return outer === '' || `${inner}/`.startsWith(`${outer}/`);
}

/** A link into `namespace`. The root is named too, because a link that names none stays in the current one. */
export function inNamespace(to: string, namespace: string): string {
  return withParameter(to, () => namespace, true);
}

/** Resolves a link to its URL while `current` is the current namespace. */
export function addressOf(to: string, current: string): string {
  return withParameter(to, (named) => named ?? current, false);
}

/**
 * Sets the namespace parameter of a URL to what `choose` returns, and leaves the other parameters unchanged. The root namespace
 * is written only if `namesRoot` is set.
 */
function withParameter(to: string, choose: (named: string | null) => string, namesRoot: boolean): string {
  const [, path = '', query = '', fragment = ''] = /^([^?#]*)(?:\?([^#]*))?(#.*)?$/s.exec(to) ?? [];
  const namespace = choose(new URLSearchParams(query).get(PARAMETER));
  const pairs = query.split('&').filter((pair) => pair !== '' && pair.split('=')[0] !== PARAMETER);
  if (namespace !== '' || namesRoot)
    pairs.push(`${PARAMETER}=${namespace.split('/').map(encodeURIComponent).join('/')}`);
  return path + (pairs.length === 0 ? '' : `?${pairs.join('&')}`) + fragment;
}
