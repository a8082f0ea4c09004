/** Serves a mock issuer or API server on a socket, with or without TLS, so that a real server can call it. */
import { readFileSync } from 'node:fs';
import { createServer as createPlainServer, type RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { HttpReply, OutboundRequest } from '@holdfast/core/base/outside';
import type { Cleanup } from '../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../tools/cluster/certificates.ts';
import { listenLocally } from '../../tools/cluster/ports.ts';
import { scratchFolder } from '../../tools/scratch-folder.ts';

type Answering = { answer(question: OutboundRequest): Promise<HttpReply> };

/** Serves the mock that `make` creates for the address. Returns it with the CA of its certificate. */
export async function serveOutside<T extends Answering>(
  t: Cleanup,
  make: (url: string) => T | Promise<T>,
  scheme: 'https' | 'http' = 'https',
): Promise<{ readonly server: T; readonly caPem: string }> {
  const folder = scratchFolder(t, 'holdfast-outside-');
  const tls = await writeTlsFiles(folder, { hosts: ['127.0.0.1'] });
  let made: T | undefined;
  const serve: RequestListener = async (request, response) => {
    let body = '';
    for await (const chunk of request) body += chunk;
    const headers = Object.fromEntries(
      Object.entries(request.headers).map(([name, value]) => [name, String(value)]),
    );
    const method = request.method === 'POST' ? 'POST' : 'GET';
    const reply = await made
      ?.answer({ method, url: url + request.url, headers, body })
      .catch(() => undefined);
    // A mock that simulates an outage does not respond.
    if (reply === undefined) return void request.socket.destroy();
    response.writeHead(reply.status, { 'content-type': 'application/json', ...reply.headers });
    response.end(reply.body);
  };
  const identity = { cert: readFileSync(tls.certFile), key: readFileSync(tls.keyFile) };
  const listener = scheme === 'http' ? createPlainServer(serve) : createServer(identity, serve);
  const port = await listenLocally(listener);
  const url = `${scheme}://127.0.0.1:${port}`;
  t.after(async () => listener.close().closeAllConnections());
  made = await make(url);
  return { server: made, caPem: readFileSync(tls.caFile, 'utf8') };
}
