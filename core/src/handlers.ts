/** Everything that answers a request: the endpoints below sys/, and those of each backend. */
import { BACKENDS } from './backends.ts';
import type { Handlers } from './kernel/handler-table.ts';
import type { Backend } from './logical/backend.ts';
import { systemRoutes } from './system/routes.ts';

export function handlersOf(backends: readonly Backend[]): Handlers {
  return { backends, routes: [...systemRoutes, ...backends.flatMap(({ routes }) => routes)] };
}

export const HANDLERS: Handlers = handlersOf(BACKENDS);
