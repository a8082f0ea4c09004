/**
 * Loads a node's request handlers lazily. They are half of the program's code, so a new process answers health probes before it
 * loads the rest.
 */

import type { Backend } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import type { Keep, KeepOptions } from '../../../replication/dr/deps.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Core } from '../core.ts';
import { createRouter, type Router } from './path-router.ts';

export type Handlers = {
  readonly backends: readonly Backend[];
  readonly routes: readonly Route[];
  /** See `ReplicationDeps.prepareKeeping`. Absent while only the probes are loaded. */
  readonly prepareKeeping?: (core: Core, restored: BarrierControl, options: KeepOptions) => Promise<Keep>;
};

export type HandlerSource = Handlers | (() => Promise<Handlers>);

export interface HandlerTable extends Router {
  /** Returns the loaded handlers: only the probes, until the others are loaded. */
  current(): Handlers;
  /** Loads all handlers. Undefined when they are there, or when `path` is that of a probe. */
  load(path?: string): Promise<void> | undefined;
}

/**
 * Creates the table. `probes` are the routes that work before `source` is loaded, such as sys/health. They must be below sys/ and
 * have no path parameter.
 */
export function createHandlerTable(probes: readonly Route[], source: HandlerSource): HandlerTable {
  let loader = typeof source === 'function' ? source : undefined;
  let handlers: Handlers = typeof source === 'function' ? { backends: [], routes: probes } : source;
  let router = createRouter(handlers.routes);
  return {
    current: () => handlers,
    find: (backend, rest) => router.find(backend, rest),
    load(path) {
      if (loader === undefined || probes.some(({ endpoint }) => path === `sys/${endpoint.path}`)) return;
      return loader().then((all) => {
        if (loader === undefined) return;
        router = createRouter(all.routes);
        handlers = all;
        loader = undefined;
      });
    },
  };
}

/** Wraps `handle` so that it first loads the handlers that a request needs. */
export function afterLoading<R extends { readonly path: string }, A>(
  table: HandlerTable,
  handle: (request: R) => Promise<A>,
): (request: R) => Promise<A> {
  return (request) => table.load(request.path)?.then(() => handle(request)) ?? handle(request);
}
