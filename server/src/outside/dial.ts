/**
 * Every outgoing TCP, TLS and Unix connection of the server and the command line.
 *
 * The addresses of a host race as in RFC 8305: the next attempt begins after a delay or a failure, and the earlier ones continue.
 * Node.js would abandon each but the last after 250 ms, which is less than a round trip between continents.
 *
 * Every command loads this file, so Node's network modules load on first use.
 */
import type { LookupFunction, OnReadOpts, Socket } from 'node:net';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { codeOf, messageOf } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import { RecentlyUsed } from '@holdfast/core/base/recently-used';
import { SingleFlight } from '@holdfast/core/base/single-flight';

/** The addresses to dial for a name or an IP address. It may refuse the host. */
export type Resolve = (host: string) => Promise<readonly string[]>;

export type TcpTarget = {
  readonly host: string;
  readonly port: number;
  readonly resolve?: Resolve | undefined;
};

/** Over a Unix socket, `host` is only the name in the server's certificate. */
export type Target = TcpTarget | { readonly path: string; readonly host?: string };

export type DialLimits = {
  readonly signal?: Signal | undefined;
  /** Timeout for the lookup, the connection and the handshake together. */
  readonly msMax?: number | undefined;
  /** The connection does not keep the process alive. */
  readonly isBackground?: boolean;
};

/** `servername` is the name that the certificate must have in place of the host. It may be an IP address. */
export type TlsOptions = ConnectionOptions & { readonly onread?: OnReadOpts };

/** These three are the defaults of Go's dialer and HTTP transport. */
const DIAL_MS_MAX = 30_000;
const NEXT_ADDRESS_MS = 300;
const SOCKET = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 15_000 } as const;

/** Half of the shortest deadline of a connection between nodes. */
const SLOW_LOOKUP_MS = 1000;
const DNS_CACHE_AGE_MS_MAX = 86_400_000;
const DNS_CACHE_ENTRIES_MAX = 4096;

/** Errors of an address family that this machine lacks. They are the least informative about a host. */
const NO_ROUTE = /^(?:ENETUNREACH|EHOSTUNREACH|EADDRNOTAVAIL|EAFNOSUPPORT)$/;
const TRANSIENT =
  /^E(?:CONN(?:REFUSED|RESET|ABORTED)|PIPE|TIMEDOUT|(?:NET|HOST)(?:UNREACH|DOWN)|ADDRNOTAVAIL|AI_AGAIN|AGAIN|[MN]FILE)$/;

/** No connection was established, so nothing was sent. */
export class DialError extends Error {
  override readonly name = 'DialError';
  /** Node's code for the reason; ETIMEDOUT after the deadline, and ABORT_ERR after the signal. */
  readonly code: string | undefined;

  constructor(message: string, code: string | undefined, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

const net = () => process.getBuiltinModule('node:net');
const tls = () => process.getBuiltinModule('node:tls');

/** A lookup holds a thread of Node's pool until it ends, so concurrent callers share it. */
const lookups = new SingleFlight<readonly string[]>();
/**
 * The last result for each name. Lookups that hang can occupy all those threads, and other names are then served stale, as in RFC
 * 8767.
 */
const dnsCache = new RecentlyUsed<{ readonly addresses: readonly string[]; readonly at: number }>(
  DNS_CACHE_ENTRIES_MAX,
);

/** Opens a connection. Throws DialError. A later error of the socket needs no listener. */
export function dial(target: Target, limits: DialLimits = {}): Promise<Socket> {
  return establish(limits, (own) => race(target, (place) => own(net().connect(place))));
}

/** Like `dial`, and completes a TLS handshake. */
export function dialTls(target: Target, options: TlsOptions, limits: DialLimits = {}): Promise<TLSSocket> {
  const named = withName(target.host ?? 'localhost', options);
  return establish(limits, async (own) =>
    reached(await race(target, (place) => own(tls().connect({ ...named, ...place }))), 'secureConnect'),
  );
}

/** TLS over an open connection to `host`, which a failure closes. Throws DialError. */
export function startTls(
  socket: Socket,
  host: string,
  options: TlsOptions,
  limits: DialLimits = {},
): Promise<TLSSocket> {
  return establish(limits, async (own) =>
    reached(own(tls().connect({ ...withName(host, options), socket: own(socket) })), 'secureConnect'),
  );
}

/** `options` for a handshake with `host`, whichever address was dialled. */
export function withName(host: string, options: TlsOptions): TlsOptions {
  const name = (options.servername || host).replace(/^\[|\]$|\.$|%.*/g, '');
  return {
    // NODE_TLS_REJECT_UNAUTHORIZED must not decide it.
    rejectUnauthorized: true,
    checkServerIdentity: (_dialled, certificate) => tls().checkServerIdentity(name, certificate),
    ...options,
    // SNI carries neither an IP address nor a final dot (RFC 6066).
    servername: net().isIP(name) === 0 ? name : '',
  };
}

/**
 * Returns a DNS lookup function for a pool that needs its socket before it is connected. If a host has several addresses, it
 * picks one that is reachable by opening a test connection.
 */
export function racingLookup(port: number, limits: DialLimits): LookupFunction {
  const find = async (host: string): Promise<string> => {
    const addresses = await systemAddresses(host);
    if (addresses.length < 2) return addresses.join();
    const socket = await dial({ host, port, resolve: async () => addresses }, limits);
    const address = socket.remoteAddress ?? '';
    socket.destroy();
    return address;
  };
  return (host, { all }, done) =>
    void find(host).then(
      (address) => {
        const family = net().isIP(address);
        done(null, all ? [{ address, family }] : address, family);
      },
      (error) => done(error, '', 0),
    );
}

/** Resolves a host, in the order of the system's resolver. A `family` of 0 is either. Throws DialError. */
export function systemAddresses(host: string, family: 0 | 4 | 6 = 0): Promise<readonly string[]> {
  if (net().isIP(host) > 0) return Promise.resolve([host]);
  const key = `${family} ${host}`;
  const ask = () =>
    lookUp(host || 'localhost', family).then(
      (addresses) => {
        dnsCache.set(key, { addresses, at: performance.now() });
        return addresses;
      },
      (error: unknown) => {
        if (!isTransientNetworkError(error)) dnsCache.delete(key);
        throw new DialError(`${host} cannot be resolved (${codeOf(error)})`, codeOf(error), error);
      },
    );
  return lookups.share(key, ask, (done) => {
    const { promise, resolve, reject } = Promise.withResolvers<readonly string[]>();
    const slow = setTimeout(() => {
      const last = dnsCache.get(key);
      if (last !== undefined && performance.now() - last.at < DNS_CACHE_AGE_MS_MAX) resolve(last.addresses);
    }, SLOW_LOOKUP_MS).unref();
    done.finally(() => clearTimeout(slow)).then(resolve, reject);
    return promise;
  });
}

/** Resolves a host to a single address, preferring IPv4 as Go does. A collector at "localhost" often listens only there. */
export async function oneAddress(host: string, family: 0 | 4 | 6 = 0): Promise<string> {
  const addresses = await systemAddresses(host, family);
  return addresses.find(net().isIPv4) ?? addresses[0] ?? host;
}

/**
 * Whether `error` is a transient network error, so that a later attempt may succeed. A refused certificate or an unknown name is
 * permanent.
 */
export function isTransientNetworkError(error: unknown): boolean {
  return (
    error instanceof Error && (TRANSIENT.test(codeOf(error) ?? '') || isTransientNetworkError(error.cause))
  );
}

/** Runs `work` within `limits`. When it fails or is late, each socket that it gave to `own` is closed. Throws DialError. */
export async function establish<S extends Socket>(
  { signal, msMax = DIAL_MS_MAX, isBackground }: DialLimits,
  work: (own: <T extends Socket>(socket: T) => T) => Promise<S>,
): Promise<S> {
  const sockets: Socket[] = [];
  const stopped = Promise.withResolvers<never>();
  let failure: DialError | undefined;
  const fail = (error: DialError): DialError => {
    failure ??= error;
    stopped.reject(failure);
    for (const socket of sockets) socket.destroy();
    return failure;
  };
  const own = <T extends Socket>(socket: T): T => {
    sockets.push(socket.on('error', () => undefined));
    if (failure !== undefined) throw fail(failure);
    return isBackground ? socket.unref() : socket;
  };
  const cancel = () => fail(new DialError('cancelled', 'ABORT_ERR'));
  const deadline = setTimeout(() => fail(new DialError('timed out', 'ETIMEDOUT')), msMax).unref();
  signal?.addEventListener('abort', cancel, { once: true });
  if (signal?.aborted) cancel();
  try {
    return await Promise.race([stopped.promise, work(own)]);
  } catch (error) {
    throw fail(error instanceof DialError ? error : new DialError(messageOf(error), codeOf(error), error));
  } finally {
    clearTimeout(deadline);
    signal?.removeEventListener('abort', cancel);
  }
}

/** Queries the system's resolver, and never uses a cached result. */
export function lookUp(host: string, family: number): Promise<readonly string[]> {
  return new Promise((resolve, reject) =>
    process
      .getBuiltinModule('node:dns')
      .lookup(host, { all: true, family }, (error, found) =>
        error === null ? resolve(found.map(({ address }) => address)) : reject(error),
      ),
  );
}

async function race<S extends Socket>(
  target: Target,
  open: (place: { path: string } | { host: string; port: number }) => S,
): Promise<S> {
  if ('path' in target) return reached(open({ path: target.path }), 'connect');
  const { host, port, resolve = systemAddresses } = target;
  const addresses = alternating(await resolve(host));
  const sockets: S[] = [];
  const attempts: Promise<S>[] = [];
  let winner: S | undefined;
  for (const address of addresses) {
    const socket = open({ ...SOCKET, host: address, port });
    const attempt = reached(socket, 'connect');
    sockets.push(socket);
    attempts.push(attempt);
    if (attempts.length === addresses.length) break;
    const turn = Promise.withResolvers<undefined>();
    const delay = setTimeout(() => turn.resolve(undefined), NEXT_ADDRESS_MS);
    winner = await Promise.race([Promise.any(attempts), attempt, turn.promise]).catch(() => undefined);
    clearTimeout(delay);
    if (winner !== undefined) break;
  }
  winner ??= await Promise.any(attempts).catch(({ errors }: AggregateError) => {
    const mostInformative = errors.find((error) => !NO_ROUTE.test(codeOf(error) ?? '')) ?? errors[0];
    throw new DialError(
      errors.map(messageOf).join('; ') || `${host} has no address`,
      codeOf(mostInformative),
      mostInformative,
    );
  });
  for (const socket of sockets) if (socket !== winner) socket.destroy();
  return winner;
}

/** Alternates IPv6 and IPv4, so that a family without a route costs only one delay. */
function alternating(addresses: readonly string[]): readonly string[] {
  const distinct = [...new Set(addresses)];
  const isPreferred = (address: string) => address.includes(':') === distinct[0]?.includes(':');
  const [first, second] = [distinct.filter(isPreferred), distinct.filter((one) => !isPreferred(one))];
  return distinct.flatMap((_, at) => [first[at], second[at]]).filter((address) => address !== undefined);
}

function reached<S extends Socket>(socket: S, event: 'connect' | 'secureConnect'): Promise<S> {
  return new Promise((resolve, reject) => {
    const closed = () => reject(socket.errored ?? new DialError('the connection was closed', 'ECONNRESET'));
    if (socket.destroyed) closed();
    socket.once('error', reject).once('close', closed);
    socket.once(event, () => resolve(socket.off('error', reject).off('close', closed)));
  });
}
