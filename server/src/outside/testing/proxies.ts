/** Proxies on loopback. Whatever host a client names, they connect to its port on 127.0.0.1. */
import { once } from 'node:events';
import { createServer, request as forward, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, createServer as createTcpServer, type Socket } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import type { TestContext } from 'node:test';
import { listenLocally } from '../../../../tools/cluster/ports.ts';
import { nodeCrypto } from '../../crypto/node-crypto.ts';

export type TestProxy = {
  /** `host:port`. */
  readonly address: string;
  /** Method, target and credentials of each request. */
  readonly seen: string[];
};

/** A certificate for `names` and the CA that signed it, as PEM. */
export async function certificateFor(...names: string[]): Promise<{ ca: string; cert: string; key: string }> {
  const crypto = nodeCrypto();
  const times = { notBefore: Date.now() - 60_000, notAfter: Date.now() + 3_600_000, curve: 'P-256' } as const;
  const authority = await crypto.createAuthority({ commonName: 'test', ...times });
  const leaf = await crypto.createLeaf(authority, { commonName: 'leaf', dnsNames: names, ...times });
  const pem = (kind: string, der: Uint8Array) =>
    `-----BEGIN ${kind}-----\n${Buffer.from(der).toString('base64')}\n-----END ${kind}-----\n`;
  return {
    ca: pem('CERTIFICATE', authority.certificate),
    cert: pem('CERTIFICATE', leaf.certificate),
    key: pem('PRIVATE KEY', leaf.privateKey),
  };
}

/** The port of `server`, which ends with the test. */
export async function listening(
  t: TestContext,
  server: Server | ReturnType<typeof createTcpServer>,
): Promise<number> {
  const sockets: Socket[] = [];
  server.on('connection', (socket: Socket) => sockets.push(socket.on('error', () => undefined)));
  const port = await listenLocally(server);
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return port;
}

/** Sets variables of this process for one test. */
export function withVariables(t: TestContext, variables: Readonly<Record<string, string>>): void {
  const before = { ...process.env };
  Object.assign(process.env, variables);
  t.after(() => {
    for (const name of Object.keys(variables)) {
      if (before[name] === undefined) delete process.env[name];
      else process.env[name] = before[name];
    }
  });
}

/** Starts an HTTP proxy. It responds with 407 for port 407, and never responds for port 408. */
export async function httpProxy(t: TestContext, tls?: { cert: string; key: string }): Promise<TestProxy> {
  const seen: string[] = [];
  const server: Server = tls === undefined ? createServer() : createTlsServer(tls);
  const note = ({ method, url, headers }: IncomingMessage) =>
    seen.push(`${method} ${url} ${atob(headers['proxy-authorization']?.slice(6) ?? '')}`.trim());
  server.on('request', (request, response) => {
    note(request);
    const { port, pathname: path } = new URL(request.url ?? '');
    const options = {
      host: '127.0.0.1',
      port,
      path,
      method: request.method,
      headers: request.headers,
      agent: false,
    };
    request.pipe(
      forward(options, (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 0, answer.headers))),
    );
  });
  server.on('connect', (request, socket) => {
    note(request);
    const port = Number(request.url?.split(':').at(-1));
    if (port === 407) socket.end('HTTP/1.1 407 No\r\n\r\n');
    else if (port !== 408) join(socket, port, 'HTTP/1.1 200 OK\r\n\r\n');
  });
  return { address: `localhost:${await listening(t, server)}`, seen };
}

/** Starts a SOCKS proxy that requires a login and accepts host names. */
export async function socksProxy(t: TestContext): Promise<TestProxy> {
  const seen: string[] = [];
  const server = createTcpServer(async (socket) => {
    const next = async (): Promise<Buffer> => (await once(socket, 'data'))[0];
    await next();
    socket.write(Buffer.of(5, 2));
    const login = (await next())
      .subarray(2)
      .toString('latin1')
      .replace(/\p{Cc}/u, ':');
    socket.write(Buffer.of(1, 0));
    const wish = await next();
    const port = wish.readUint16BE(wish.length - 2);
    seen.push(`SOCKS ${wish.subarray(5, -2)}:${port} ${login}`);
    join(socket, port, Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
  });
  return { address: `localhost:${await listening(t, server)}`, seen };
}

function join(client: Duplex, port: number, greeting: string | Buffer): void {
  client.write(greeting);
  pipeline(client, connect(port, '127.0.0.1'), client, () => undefined);
}
