import { useLocation } from 'wouter';
import { addressOf } from '../session/namespace.ts';
import { useNamespace } from '../session/use-store.ts';
import { currentPath, usePath } from './history.ts';

/**
 * Leads on from the page that shows. Does nothing once the person went elsewhere: what was ordered here and ends later
 * moves nobody.
 */
export function useGo(): (to: string) => void {
  const [, navigate] = useLocation();
  const [path] = usePath();
  const place = addressOf(path, useNamespace());
  return (to) => {
    if (currentPath() === place) navigate(to);
  };
}
