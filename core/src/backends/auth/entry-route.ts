/** The route of an endpoint whose path names one stored entry, such as a role. */
import type { Endpoint, Fields } from '@holdfast/api';
import { type Context, deleting, type Handler, type Route, route } from '../../model/logical/context.ts';
import type { Json } from '../../model/logical/request.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';

type EntryHandling<E extends Endpoint, T> = {
  /** Returns the entry's key in the mount's storage. It may refuse an invalid name. */
  readonly keyOf: (fields: Fields<E>) => string;
  readonly shown: (entry: T) => Json;
  readonly update: Handler<E>;
};

/** Adds the read, the deletion and the existence check to the handler of a write. */
export function entryRoute<E extends Endpoint, T>(
  endpoint: E,
  { keyOf, shown, update }: EntryHandling<E, T>,
): Route {
  const load = ({ view, fields }: Context<E>) => getJson<T>(view, keyOf(fields));
  const read: Handler<E> = async (call) => {
    const entry = await load(call);
    return entry === undefined ? {} : { data: shown(entry) };
  };
  const handlers: Record<string, Handler<E>> = {
    read,
    update,
    delete: deleting(({ fields }) => keyOf(fields)),
  };
  // A test checks that the endpoint declares these three operations.
  return route(
    endpoint,
    handlers as Parameters<typeof route<E>>[1],
    async (call) => (await load(call)) !== undefined,
  );
}
