/**
 * Proxies by the rules of Go's HTTP client, for the server and the command line: which proxy a URL takes, and the connection
 * through it. No error repeats the address of a proxy beyond its host, because it may hold a password.
 *
 * Every command loads this file, so Node's network modules load only when a proxy is used.
 */
import type { ClientRequestArgs, OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { isTransientStatus } from '@holdfast/api/retry';
import { messageOf } from '@holdfast/api/values';
import { DialError, dial, dialTls, establish, isTransientNetworkError } from './dial.ts';
import { type Trust, tlsOptions } from './trust.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

const PORTS: Readonly<Record<string, number>> = {
  'http:': 80,
  'https:': 443,
  'socks5:': 1080,
  'socks5h:': 1080,
};
/** A failure of the proxy, no route to the network or the host, a refused connection, a timeout. */
const SOCKS_UNREACHED: ReadonlySet<unknown> = new Set([1, 3, 4, 5, 6]);

const net = () => process.getBuiltinModule('node:net');

/** The proxy that HTTP_PROXY, HTTPS_PROXY and NO_PROXY, or their lowercase forms, select for `url`. Throws for a malformed one. */
export function proxyFor(url: URL, env: Variables): URL | undefined {
  const variable = (name: string) => (env[name] || env[name.toLowerCase()] || '').trim();
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  if (variable(name) === '') return undefined;
  const exempt = ['127.0.0.0/8', '::1', ...variable('NO_PROXY').toLowerCase().split(',')];
  if (url.hostname === 'localhost' || exempt.some((entry) => exempts(entry.trim(), url))) return undefined;
  return parseProxy(variable(name), name);
}

/** Parses a proxy address: a URL, or `host:port` for an http proxy. `name` is the variable that it came from, for the error. */
export function parseProxy(text: string, name: string): URL {
  const url = URL.parse(text.includes('://') ? text.trim() : `http://${text.trim()}`);
  // An "@" after the host shows that part of the password was parsed as the host.
  if (url?.hostname && url.protocol in PORTS && !(url.pathname + url.search + url.hash).includes('@'))
    return url;
  throw new Error(
    `invalid proxy address in ${name}: give host:port or an http, https or socks5 URL, with the password percent-encoded`,
  );
}

/** The value of an Authorization header for the `user:password@` of `url`. */
export function basicAuthOf(url: URL): string | undefined {
  if (url.username + url.password === '') return undefined;
  return `Basic ${decoded(`${url.username}:${url.password}`).toString('base64')}`;
}

/** Path and headers of a plain HTTP request that `proxy` forwards. Undefined for a request in a tunnel. */
export function forwarded(proxy: URL, url: URL, headers: OutgoingHttpHeaders): ClientRequestArgs | undefined {
  if (!isForwarded(proxy, url)) return undefined;
  return {
    path: url.origin + url.pathname + url.search,
    headers: { ...headers, ...proxyAuthorization(proxy) },
  };
}

/** The host and port to dial for `url`. */
export function hostAndPortOf(url: URL): { readonly host: string; readonly port: number } {
  return { host: hostOf(url), port: portOf(url) };
}

/** A tunnel to the host of `url`, or for plain HTTP the connection to the proxy that forwards the requests. Throws DialError. */
export function dialThrough(
  proxy: URL,
  url: URL,
  trust: Trust | undefined,
  signal: AbortSignal | undefined,
): Promise<Socket> {
  return establish({ signal }, async (own) => {
    const socket = own(await connectTo(proxy, trust, signal));
    if (proxy.protocol.startsWith('socks')) await socksHandshake(socket, proxy, url);
    else if (!isForwarded(proxy, url)) await httpConnect(socket, proxy, url);
    return socket;
  }).catch((cause: unknown) => {
    // No error code, which would be mistaken for that of the server behind the proxy.
    throw new DialError(`proxyconnect tcp ${proxy.host}: ${messageOf(cause)}`, undefined, cause);
  });
}

/** Whether one entry of NO_PROXY covers `url`. An entry that is malformed covers nothing. */
function exempts(entry: string, url: URL): boolean {
  if (entry === '*') return true;
  const host = hostOf(url);
  const [, network, bits] = /^(.+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (network !== undefined) return isWithin(host, network, Number(bits));
  const [, name = entry, port] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d*)$/.exec(entry) ?? [];
  if (port && Number(port) !== portOf(url)) return false;
  if (net().isIP(name) + net().isIP(host) > 0) return isWithin(host, name, undefined);
  const domain = process.getBuiltinModule('node:url').domainToASCII(name.replace(/^\*?\./, ''));
  return domain !== '' && (host.endsWith(`.${domain}`) || (host === domain && !/^\*?\./.test(name)));
}

function isWithin(address: string, network: string, bits: number | undefined): boolean {
  const { BlockList, isIP } = net();
  const bitsMax = isIP(network) === 6 ? 128 : 32;
  if (isIP(address) === 0 || isIP(network) === 0 || (bits ?? 0) > bitsMax) return false;
  const family = (text: string) => (isIP(text) === 6 ? 'ipv6' : 'ipv4');
  const range = new BlockList();
  range.addSubnet(network, bits ?? bitsMax, family(network));
  return range.check(address, family(address));
}

/**
 * Connects to the proxy. As in Go, the call's TLS settings apply to an https proxy too. The CAs of this machine are also trusted
 * for it.
 */
async function connectTo(
  proxy: URL,
  trust: Trust | undefined,
  signal: AbortSignal | undefined,
): Promise<Socket> {
  if (proxy.protocol !== 'https:') return dial(hostAndPortOf(proxy), { signal });
  const trusting = async (ca: string | undefined) =>
    dialTls(hostAndPortOf(proxy), await tlsOptions({ ...trust, ca, serverName: undefined }), { signal });
  return trusting(trust?.ca).catch((error: unknown) => {
    if (trust?.ca === undefined || isTransientNetworkError(error)) throw error;
    return trusting(undefined).catch(() => Promise.reject(error));
  });
}

async function httpConnect(socket: Socket, proxy: URL, url: URL): Promise<void> {
  const authority = `${url.hostname}:${portOf(url)}`;
  const request = process.getBuiltinModule('node:http').request({
    method: 'CONNECT',
    path: authority,
    headers: {
      host: authority,
      'user-agent': 'Holdfast',
      connection: 'keep-alive',
      ...proxyAuthorization(proxy),
    },
    createConnection: () => socket,
  });
  const [{ statusCode }] = await process.getBuiltinModule('node:events').once(request.end(), 'connect');
  if (statusCode === 200) return;
  const statusText = process.getBuiltinModule('node:http').STATUS_CODES[statusCode] ?? '';
  throw new DialError(
    `the proxy returned ${statusCode} ${statusText}`,
    isTransientStatus(statusCode) ? 'EHOSTUNREACH' : undefined,
  );
}

/** The SOCKS5 handshake (RFC 1928), with the password of RFC 1929. As in Go, the proxy resolves the name. */
async function socksHandshake(socket: Socket, proxy: URL, url: URL): Promise<void> {
  const counted = (bytes: Buffer) => {
    if (bytes.length > 255) throw new Error('SOCKS takes at most 255 bytes for a host, user or password');
    return [bytes.length, ...bytes];
  };
  const ask = (message: readonly number[], answerBytes: number) => {
    socket.write(Buffer.from(message));
    return readBytes(socket, answerBytes);
  };
  const [version, method] = await ask(basicAuthOf(proxy) === undefined ? [5, 1, 0] : [5, 2, 0, 2], 2);
  if (version !== 5) throw new Error('the proxy does not speak SOCKS 5');
  const login = [1, ...counted(decoded(proxy.username)), ...counted(decoded(proxy.password))];
  if (method !== 0 && (method !== 2 || (await ask(login, 2))[1] !== 0))
    throw new Error('the proxy refuses the login');
  const host = hostOf(url);
  const address = net().isIPv4(host)
    ? [1, ...host.split('.').map(Number)]
    : [3, ...counted(Buffer.from(host))];
  const [, reply, , kind, first = 0] = await ask(
    [5, 1, 0, ...address, portOf(url) >> 8, portOf(url) & 255],
    5,
  );
  if (reply !== 0) {
    const code = SOCKS_UNREACHED.has(reply) ? 'EHOSTUNREACH' : undefined;
    throw new DialError(`the proxy refuses the connection with SOCKS code ${reply}`, code);
  }
  // The rest of the address that the proxy has bound, and its port.
  await readBytes(socket, (kind === 1 ? 3 : kind === 4 ? 15 : first) + 2);
}

function readBytes(socket: Socket, count: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const closed = () =>
      reject(socket.errored ?? new DialError('the proxy closed the connection', 'ECONNRESET'));
    const read = () => {
      const bytes: Buffer | null = socket.read(count);
      if (bytes === null) return;
      socket.off('readable', read).off('close', closed);
      if (bytes.length < count) closed();
      else resolve(bytes);
    };
    if (socket.destroyed) closed();
    else socket.on('readable', read).on('close', closed);
  });
}

function isForwarded(proxy: URL, url: URL): boolean {
  return url.protocol === 'http:' && proxy.protocol.startsWith('http');
}

function proxyAuthorization(proxy: URL): OutgoingHttpHeaders {
  const value = basicAuthOf(proxy);
  return value === undefined ? {} : { 'proxy-authorization': value };
}

/** Percent-decodes a part of a URL into bytes. A parsed URL contains only ASCII. */
function decoded(escaped: string): Buffer {
  const bytes = escaped.replace(/%([0-9a-f]{2})/gi, (_, hex) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return Buffer.from(bytes, 'latin1');
}

function hostOf(url: URL): string {
  return url.hostname.replace(/^\[|\]$/g, '');
}

function portOf(url: URL): number {
  return Number(url.port || PORTS[url.protocol]);
}
