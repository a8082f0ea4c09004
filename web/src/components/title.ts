/** The title of the current page. It is shown in the browser's tab, and announced by screen readers after navigation. */
import { createStore, type Store } from '../session/store.ts';

export const titleStore: Store<string> = createStore('');

export function showTitle(...parts: readonly (string | undefined)[]): void {
  const title = [...parts.filter((part) => part !== undefined), 'Holdfast'].join(' · ');
  document.title = title;
  titleStore.set(title);
}
