import { useEffect } from 'react';
import { guard, type Loss } from './guards.ts';

/**
 * Asks for confirmation before the user leaves the page, with `loss` as the prompt. Undefined means that there is nothing to
 * lose.
 */
export function useGuard(loss: Loss | undefined): void {
  const { title, text } = loss ?? {};
  useEffect(() => {
    return title === undefined || text === undefined ? undefined : guard({ title, text });
  }, [title, text]);
  useUnloadWarning(loss !== undefined);
}

/** While `active`, the browser asks for confirmation before it closes or reloads the tab. */
export function useUnloadWarning(active: boolean): void {
  useEffect(() => {
    if (!active) return;
    const warn = (event: BeforeUnloadEvent): void => event.preventDefault();
    window.addEventListener('beforeunload', warn);
    return () => window.removeEventListener('beforeunload', warn);
  }, [active]);
}
