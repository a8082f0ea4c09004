/** The requests that this node works on, for operators who look at a busy one. */
import type { Clock } from '../../../base/env.ts';
import type { Json, Request } from '../../../model/logical/request.ts';

/** A request at work, and what is known of it by now. */
export type Work = {
  readonly request: Request;
  /** ms since 1970. */
  readonly begun: number;
  /** Whom Vault counts as one client; '' until the token was looked up. */
  clientId: () => string;
  /** Its place in the list of all. */
  at: number;
};

export interface InFlight {
  enter(request: Request): Work;
  leave(work: Work): void;
  count(): number;
  /** By request id, as sys/in-flight-req shows them. */
  shown(): Json;
}

/** The requests of the worker threads. */
export interface WorkerRequests {
  countInFlight(): number;
  /** As `InFlight.shown`. */
  listInFlight(): Promise<Json>;
  /** Renews their grant or withdraws it, at once. */
  reviewGrant(): void;
}

/** Its count includes the requests of `workers`. */
export function createInFlight(clock: Pick<Clock, 'now'>, workers?: WorkerRequests): InFlight {
  // No Set: each table that a Set outgrows keeps its members and points to the next table. Once one of them is in V8's old
  // generation, later requests follow it there, with their bodies and answers.
  const works: Work[] = [];
  return {
    enter(request) {
      const work = { request, begun: clock.now(), clientId: () => '', at: works.length };
      works.push(work);
      return work;
    },
    leave(work) {
      const last = works.pop();
      if (last === undefined || last === work) return;
      last.at = work.at;
      works[work.at] = last;
    },
    count: () => works.length + (workers?.countInFlight() ?? 0),
    shown: () =>
      Object.fromEntries(
        works.map(({ request, begun, clientId }) => [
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

/** The namespace that `request_path` counts from, as listener and header name it. */
function namespaceOf({ listener, headers }: Request): Json {
  const namespace = (listener.chroot ?? '') + (headers['x-vault-namespace'] ?? '');
  return namespace === '' ? {} : { namespace };
}

function remoteOf({ remoteAddress, remotePort }: Request): string {
  return remoteAddress.includes(':') ? `[${remoteAddress}]:${remotePort}` : `${remoteAddress}:${remotePort}`;
}
