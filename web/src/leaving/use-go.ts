import { useLocation } from 'wouter';
import { addressOf } from '../session/namespace.ts';
import { useNamespace } from '../session/use-store.ts';
import { currentPath, usePath } from './history.ts';

/**
 * Returns a function that navigates from the current page. It does nothing once the user has left, so an action that finishes
 * later redirects nobody.
 */
export function useGo(): (to: string) => void {
  const [, navigate] = useLocation();
  const [path] = usePath();
  const route = addressOf(path, useNamespace());
  return (to) => {
    if (currentPath() === route) navigate(to);
  };
}
