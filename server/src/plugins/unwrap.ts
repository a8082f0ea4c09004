/**
 * TLS for plugins from before AutoMTLS (protocol 4). Such a plugin unwraps its key at the address in a JWT, whose signature it does
 * not check. A loopback listener answers that one request, so the token means nothing to the API, and `api_addr` plays no part.
 */
import { hash, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Identity } from './identity.ts';

const ES512_BYTES = 132;
const CONNECTIONS_MAX = 16;

export type WrappedIdentity = { readonly token: string; close(): void };

/** Starts the loopback listener, and returns the single-use token with which the plugin fetches the certificate and key. */
export async function wrapIdentity({ certificate, key }: Identity): Promise<WrappedIdentity> {
  const server = createServer().listen(0, '127.0.0.1');
  server.maxConnections = CONNECTIONS_MAX;
  await once(server, 'listening');
  const addr = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const parts = [{ alg: 'ES512', typ: 'JWT' }, { addr }].map((part) => Buffer.from(JSON.stringify(part)));
  const token = [...parts, randomBytes(ES512_BYTES)].map((part) => part.toString('base64url')).join('.');
  const digest = (text: unknown) => hash('sha256', String(text), 'buffer');
  let isUsed = false;
  server.on('error', () => undefined);
  server.on('request', ({ headers }, response) => {
    if (isUsed || !timingSafeEqual(digest(headers['x-vault-token']), digest(token)))
      return void response.writeHead(403).end();
    isUsed = true;
    const data = {
      ServerCert: certificate.raw.toString('base64'),
      ServerKey: key.export({ type: 'sec1', format: 'der' }).toString('base64'),
    };
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ data }));
  });
  return { token, close: () => server.close().closeAllConnections() };
}
