/** Light or dark: what the system says, until the user chooses. The choice is no secret and outlives the tab. */
import { createStore, type Store } from './store.ts';

export type Theme = 'system' | 'light' | 'dark';

const STORAGE_KEY = 'holdfast-theme';

export const themeStore: Store<Theme> = createStore<Theme>(storedTheme());

function storedTheme(): Theme {
  const kept = globalThis.localStorage?.getItem(STORAGE_KEY);
  return kept === 'light' || kept === 'dark' ? kept : 'system';
}

/** Puts the theme on the page. */
export function applyTheme(): void {
  document.documentElement.dataset['theme'] = themeStore.get();
}

export function chooseTheme(theme: Theme): void {
  themeStore.set(theme);
  if (theme === 'system') globalThis.localStorage?.removeItem(STORAGE_KEY);
  else globalThis.localStorage?.setItem(STORAGE_KEY, theme);
  applyTheme();
}
