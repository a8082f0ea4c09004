/** The script of every page. It runs before the first paint, so that a chosen theme does not flash. */
import { MANUAL_PATH } from '@holdfast/api/manual';
import { applyTheme, chooseTheme, themeStore } from '../../src/session/theme.ts';
import { followReading } from './contents.ts';
import { addCopyButtons } from './copy.ts';
import { find } from './dom.ts';
import { enableSearch } from './search-dialog.ts';

applyTheme();

document.addEventListener('DOMContentLoaded', () => {
  const root = new URL('.', find<HTMLAnchorElement>('.brand').href);
  if (root.pathname === MANUAL_PATH) Object.assign(find('.console'), { href: '/ui/', hidden: false });
  find('.theme').addEventListener('click', switchTheme);
  const current = document.querySelector<HTMLElement>('.sidebar [aria-current]');
  find('.sidebar').scrollTop = (current?.offsetTop ?? 0) - innerHeight / 2;
  // A link within the page would leave a phone's menu open.
  addEventListener('hashchange', () => find('.sidebar').togglePopover(false));
  addCopyButtons();
  followReading();
  enableSearch(root);
});

function switchTheme(): void {
  const other = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark';
  chooseTheme(themeStore.get() === other ? 'system' : other);
}
