/** Declares where the kernel may run the handlers of a backend. Each default is the safe choice. */

import type { Route } from './context.ts';

/** The patterns match the declared paths of endpoints. */
export type Serving = {
  /**
   * Endpoints that may be served from a loaded snapshot: those that show what was stored. One that creates a credential, exports
   * a key or reports whether a credential is valid must not match, because an earlier state would allow what is forbidden today.
   */
  readonly inSnapshots?: RegExp;
  /** Endpoints that request workers serve. Their handlers keep only caches in memory, wake no job and call no external system. */
  readonly onWorkers?: RegExp;
  /** Request workers also serve every operation that only reads. */
  readonly readsOnWorkers?: true;
  /** Its data belongs to the cluster that gets the request, so a performance secondary forwards only operations that say so. */
  readonly isClusterLocal?: true;
  /** Its handlers give no work to threads, so a mount needs no share of them. A cluster may have 100,000 such mounts. */
  readonly usesNoThreads?: true;
};

export const ALL_PATHS: RegExp = /^/;

/** Attaches `serving` to each route. */
export function served(serving: Serving, routes: readonly Route[]): readonly Route[] {
  return routes.map((route) => ({ ...route, serving }));
}
