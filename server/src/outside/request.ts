/** Opens an HTTP request of the server or the command line: directly or through a proxy, with or without TLS. */
import type { Agent, ClientRequest, ClientRequestArgs, OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import { dial, dialTls, type Resolve, startTls } from './dial.ts';
import { dialThrough, forwarded, hostAndPortOf } from './proxy.ts';
import { type Trust, tlsOptions } from './trust.ts';

export type Route = {
  readonly url: URL;
  readonly tls?: Trust | undefined;
  /** Replaces `tlsOptions`, for a caller that caches them. */
  readonly optionsOf?: typeof tlsOptions;
  readonly proxy?: URL | undefined;
  /**
   * Verify an https proxy even if verification of the server is off, because the caller must not put the proxy's password at
   * risk.
   */
  readonly verifiesProxy?: boolean;
  /** A Unix socket to dial in place of the URL's host. */
  readonly socketPath?: string | undefined;
  readonly resolve?: Resolve | undefined;
};

export type OutgoingOptions = {
  readonly method: string;
  readonly headers: OutgoingHttpHeaders;
  readonly signal: AbortSignal | undefined;
  /** An agent from `connectionPool`. Without one the connection ends with the request. */
  readonly agent?: Agent | undefined;
};

/** An `import` would load all of the module, WebSockets included, which takes longer than the rest of a command. */
const http = () => process.getBuiltinModule('node:http');

/** Opens a request. The caller sends the body. A failure to connect is the request's `error`. */
export function openRequest(route: Route, outgoing: OutgoingOptions): ClientRequest {
  return http().request(requestOptions(route, outgoing));
}

/** Opens a WebSocket, and returns while its handshake is in progress. A failure to connect is the socket's `error`. */
export async function openWebSocket(
  route: Route,
  outgoing: Pick<OutgoingOptions, 'headers' | 'signal'>,
): Promise<WebSocket> {
  const { WebSocket } = await import('ws');
  const options = requestOptions(route, { ...outgoing, method: 'GET' });
  const finishRequest = (sent: ClientRequest): void => {
    // The library sets its own path, and a proxy needs the whole URL.
    sent.path = options.path ?? sent.path;
    sent.end();
  };
  return new WebSocket(route.url, { ...options, perMessageDeflate: false, finishRequest });
}

function requestOptions(route: Route, outgoing: OutgoingOptions): ClientRequestArgs {
  const { url, proxy } = route;
  return {
    ...outgoing,
    ...hostAndPortOf(url),
    defaultPort: url.protocol === 'https:' ? 443 : 80,
    path: url.pathname + url.search,
    ...(proxy && forwarded(proxy, url, outgoing.headers)),
    createConnection: (_options, done) =>
      void connect(route, outgoing.signal).then(
        (socket) => done(null, socket),
        // Node ignores the socket argument when there is an error.
        (error) => done(error, undefined as never),
      ),
  };
}

/** Keeps connections open. It tells them apart only by host and port, so its requests must share scheme, trust and proxy. */
export function connectionPool(): Agent {
  const agent = new (http().Agent)({ keepAlive: true });
  agent.createConnection = (options, done) => done && options.createConnection?.(options, done);
  return agent;
}

async function connect(
  { url, tls, proxy, verifiesProxy, socketPath, resolve, optionsOf = tlsOptions }: Route,
  signal: AbortSignal | undefined,
): Promise<Socket> {
  const { host, port } = hostAndPortOf(url);
  const options = url.protocol === 'https:' ? await optionsOf(tls) : undefined;
  if (proxy !== undefined) {
    const tunnel = await dialThrough(proxy, url, verifiesProxy ? { ...tls, skipVerify: false } : tls, signal);
    return options ? startTls(tunnel, host, options, { signal }) : tunnel;
  }
  const target = socketPath === undefined ? { host, port, resolve } : { host, path: socketPath };
  return options ? dialTls(target, options, { signal }) : dial(target, { signal });
}
