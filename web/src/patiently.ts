import { RETRY_MS } from './api/server-error.ts';
import { clusterStore } from './cluster/watch.ts';

/** How often a server that answers is asked for code that it does not give: it may serve another version by now. */
const REFUSALS_MAX = 2;

/**
 * Fetches code for `lazy`, which remembers a failure for good. So it goes on trying while the server is away: the only
 * other way would be to load the page anew, and that ends the session.
 */
export async function patiently<T>(load: () => Promise<T>): Promise<T> {
  for (let refusals = 0; ; ) {
    try {
      return await load();
    } catch (error) {
      if (clusterStore.get().reachable) refusals += 1;
      if (refusals > REFUSALS_MAX) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/** For `error` events. The bundler requests a stylesheet only once, so a page whose code arrives on a later try would lack it. */
export function refetchStylesheet({ target }: Event): void {
  if (!(target instanceof HTMLLinkElement) || target.rel !== 'stylesheet' || target.onerror) return;
  const refetch = () =>
    new Promise((onload, onerror) => document.head.append(Object.assign(target, { onload, onerror })));
  patiently(refetch).catch(() => undefined);
}
