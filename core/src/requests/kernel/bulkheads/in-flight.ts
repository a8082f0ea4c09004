/** Tracks the requests that this node is serving, so that operators can inspect a busy node. */
import type { Clock } from '../../../base/env.ts';
import type { Json, Request } from '../../../model/logical/request.ts';

/** A request in progress, and what is known about it so far. */
export type InFlightRequest = {
  readonly request: Request;
  /** Start time, ms since 1970. */
  readonly begun: number;
  /** The client ID, as Vault counts clients; '' until the token has been looked up. */
  clientId: () => string;
  /** Its index in the array of in-flight requests. */
  at: number;
};

export interface InFlight {
  enter(request: Request): InFlightRequest;
  leave(entry: InFlightRequest): void;
  count(): number;
  /** Returns the requests by ID, in the format of sys/in-flight-req. */
  list(): Json;
}

/** The requests of the worker threads. */
export interface WorkerRequests {
  countInFlight(): number;
  /** As `InFlight.list`. */
  listInFlight(): Promise<Json>;
  /** Immediately renews or withdraws the workers' grant to serve. */
  reviewGrant(): void;
}

/** Creates the registry of in-flight requests. Its count includes the requests of `workers`. */
export function createInFlight(clock: Pick<Clock, 'now'>, workers?: WorkerRequests): InFlight {
  // An array, not a Set: each hash table that a Set outgrows keeps its elements and points to the next table. Once one of them is
  // in V8's old generation, later requests are promoted too, with their bodies and responses.
  const entries: InFlightRequest[] = [];
  return {
    enter(request) {
      const entry = { request, begun: clock.now(), clientId: () => '', at: entries.length };
      entries.push(entry);
      return entry;
    },
    leave(entry) {
      const last = entries.pop();
      if (last === undefined || last === entry) return;
      last.at = entry.at;
      entries[entry.at] = last;
    },
    count: () => entries.length + (workers?.countInFlight() ?? 0),
    list: () =>
      Object.fromEntries(
        entries.map(({ request, begun, clientId }) => [
          request.id,
          {
            start_time: new Date(begun).toISOString(),
            client_remote_address: remoteOf(request),
            request_path: `/v1/${request.path}`,
            request_method: request.method ?? '',
            client_id: clientId(),
            ...namespaceOf(request),
          },
        ]),
      ),
  };
}

/** The namespace that `request_path` is relative to, as given by the listener and the header. */
function namespaceOf({ listener, headers }: Request): Json {
  const namespace = (listener.chroot ?? '') + (headers['x-vault-namespace'] ?? '');
  return namespace === '' ? {} : { namespace };
}

function remoteOf({ remoteAddress, remotePort }: Request): string {
  return remoteAddress.includes(':') ? `[${remoteAddress}]:${remotePort}` : `${remoteAddress}:${remotePort}`;
}
