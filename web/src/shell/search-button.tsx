/** Opens the search: by a click, by Ctrl+K or ⌘K, and by "/" outside of a field. */
import { Search } from 'lucide-react';
import { useEffect, useState } from 'react';
import { ErrorBoundary } from '../components/error-boundary.tsx';
import { lazyPage } from '../lazy-page.tsx';
import { whenIdle } from '../when-idle.ts';

const SearchDialog = lazyPage<{ readonly onClose: () => void }>(() => import('../search/search-dialog.tsx'));

function isShortcut(event: KeyboardEvent): boolean {
  if (event.defaultPrevented || event.altKey || document.querySelector('.dialog') !== null) return false;
  if (event.ctrlKey || event.metaKey) return event.key === 'k';
  // The path also looks into the shadow root of the policy editor.
  const [target] = event.composedPath();
  const isField =
    target instanceof HTMLElement && (target.isContentEditable || target.matches('input, textarea, select'));
  return event.key === '/' && !isField;
}

export function SearchButton() {
  const [open, setOpen] = useState(false);
  useEffect(() => {
    const pressed = (event: KeyboardEvent): void => {
      if (!isShortcut(event)) return;
      event.preventDefault();
      setOpen(true);
    };
    window.addEventListener('keydown', pressed);
    // Fetched ahead, so that what is typed right after the shortcut arrives in the field.
    whenIdle(() => void SearchDialog.fetch().catch(() => undefined));
    return () => window.removeEventListener('keydown', pressed);
  }, []);
  return (
    <>
      <button
        type="button"
        className="top-button search-button"
        aria-haspopup="dialog"
        aria-keyshortcuts="Control+K Meta+K /"
        onClick={() => setOpen(true)}
      >
        <Search />
        <span className="wide-only">Search or go to…</span>
        <kbd>/</kbd>
      </button>
      {open && (
        <ErrorBoundary resetKey="search">
          <SearchDialog onClose={() => setOpen(false)} />
        </ErrorBoundary>
      )}
    </>
  );
}
