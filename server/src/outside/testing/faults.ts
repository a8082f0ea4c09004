/** Injects faults into the fake of an external service. Each planned fault applies to one request or one connection. */
import type { RequestListener } from 'node:http';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

/** `lag` answers late, `hang` never, and `reset` ends the connection. The service sees only `pass` and `lag`. */
export type LinkFault = 'pass' | 'lag' | 'hang' | 'reset';

type Reply = {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
};

/** With `lose` the service acts, and its response is lost. A reply is an error in the service's own format. */
export type HttpFault = LinkFault | 'lose' | keyof typeof REPLIES | Reply;

/** Longer than the delay between two addresses of a host. */
const LAG_MS = 350;

/** Error responses, as a load balancer sends them. */
const REPLIES = {
  throttle: { status: 429, headers: { 'retry-after': '0' }, body: 'Too Many Requests' },
  fail: { status: 503, body: '<html><body>Service Unavailable</body></html>' },
} as const;

export class Faults {
  /** Requests or connections since the last `plan`. */
  seen = 0;
  #planned: readonly HttpFault[] = [];
  #afterwards: HttpFault = 'pass';

  /** Replaces the plan. `afterwards` applies to everything that follows. */
  plan(faults: readonly HttpFault[], afterwards: HttpFault = 'pass'): void {
    this.seen = 0;
    this.#planned = faults;
    this.#afterwards = afterwards;
  }

  /** The listener of an HTTP or HTTPS server, in front of `service`. */
  http(service: RequestListener): RequestListener {
    return (request, response) => {
      const fault = this.#next();
      const { socket } = request;
      if (isOfLink(fault)) return meet(fault, socket, () => service(request, response));
      if (fault === 'lose') {
        socket.write = () => socket.destroy().writable;
        return service(request, response);
      }
      const { status, headers, body }: Reply = typeof fault === 'string' ? REPLIES[fault] : fault;
      request.resume().once('end', () => response.writeHead(status, headers).end(body));
    };
  }

  /** A relay to a loopback port, for any protocol. Faults of HTTP end the connection. */
  tcp(port: number): Server {
    return createServer((socket) => {
      const fault = this.#next();
      socket.on('error', () => undefined);
      meet(isOfLink(fault) ? fault : 'reset', socket, () =>
        pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined),
      );
    });
  }

  #next(): HttpFault {
    return this.#planned[this.seen++] ?? this.#afterwards;
  }
}

function isOfLink(fault: HttpFault): fault is LinkFault {
  return fault === 'pass' || fault === 'lag' || fault === 'hang' || fault === 'reset';
}

function meet(fault: LinkFault, socket: Socket, serve: () => void): void {
  if (fault === 'pass') serve();
  else if (fault === 'lag') setTimeout(serve, LAG_MS);
  else if (fault === 'reset') socket.destroy();
  // Only a socket that is read notices that its client has given up.
  else socket.resume();
}
