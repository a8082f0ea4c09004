/** Emulates what a browser does on a page load (scrolling and focus) for client-side navigation. */
import { type RefObject, useEffect, useRef } from 'react';
import { useLocation } from 'wouter';

/** The time allowed for the new page to render. */
const RENDER_MS = 150;

/**
 * After a navigation, scrolls to the top, and focuses `main` if the focused element is gone. Going back keeps the scroll
 * position, which the browser restores.
 */
export function useArrival(main: RefObject<HTMLElement | null>): void {
  const [path] = useLocation();
  const before = useRef(path);
  const wentBack = useRef(false);
  const lastPath = useRef(location.pathname);
  useEffect(() => {
    const back = (): void => {
      // A jump within the page, such as to its main part, does not count.
      wentBack.current = location.pathname !== lastPath.current;
    };
    window.addEventListener('popstate', back);
    return () => window.removeEventListener('popstate', back);
  }, []);
  useEffect(() => {
    if (before.current === path) return;
    before.current = path;
    lastPath.current = location.pathname;
    if (!wentBack.current) window.scrollTo(0, 0);
    wentBack.current = false;
    const timer = setTimeout(() => {
      if (document.activeElement === document.body) main.current?.focus({ preventScroll: true });
    }, RENDER_MS);
    return () => clearTimeout(timer);
  }, [path, main]);
}
