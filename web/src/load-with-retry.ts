import { RETRY_MS } from './api/server-error.ts';
import { clusterStore } from './cluster/watch.ts';

/** How often a responding server is asked again for a chunk that it does not have. It may serve another version by now. */
const REFUSALS_MAX = 2;

/**
 * Loads a code chunk for `lazy`, which caches a failure forever. It keeps retrying while the server is down, because the only
 * alternative is a page reload, which ends the session.
 */
export async function loadWithRetry<T>(load: () => Promise<T>): Promise<T> {
  for (let refusals = 0; ;) {
    try {
      return await load();
    } catch (error) {
      if (clusterStore.get().reachable) refusals += 1;
      if (refusals > REFUSALS_MAX) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/**
 * Handles an `error` event by requesting the failed stylesheet again. The bundler requests a stylesheet only once, so a page
 * whose code arrives on a later try would lack it.
 */
export function refetchStylesheet({ target }: Event): void {
  if (!(target instanceof HTMLLinkElement) || target.rel !== 'stylesheet' || target.onerror) return;
  const refetch = () =>
    new Promise((onload, onerror) => document.head.append(Object.assign(target, { onload, onerror })));
  loadWithRetry(refetch).catch(() => undefined);
}
