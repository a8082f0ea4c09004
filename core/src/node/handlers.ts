/** All request handlers: the endpoints below sys/, and those of each backend. */

import { BACKENDS } from '../backends/backends.ts';
import type { Backend } from '../model/logical/backend.ts';
import type { Handlers } from '../requests/kernel/routing/handler-table.ts';
import { prepareKeeping } from '../requests/system/replication/restore/keep.ts';
import { systemRoutes } from '../requests/system/routes.ts';

export function handlersOf(backends: readonly Backend[]): Handlers {
  return { backends, routes: [...systemRoutes, ...backends.flatMap(({ routes }) => routes)], prepareKeeping };
}

export const HANDLERS: Handlers = handlersOf(BACKENDS);
