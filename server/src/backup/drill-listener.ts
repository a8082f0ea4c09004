/** A loopback listener for the programs that run during a drill. The command line forwards its requests to the drill's copy. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { DrillResponse } from '@holdfast/api/drill';
import { messageOf } from '@holdfast/api/values';
import { continueWithList, restoreMethod } from '../http/list-method.ts';

/** An HTTP request in the form that the `drill/request` endpoint takes. `body` is base64. */
type DrillRequest = { method: string; target: string; headers: Record<string, string>; body: string };

export type DrillListener = Disposable & { readonly address: string };

/** Listens on a free loopback port, and passes each HTTP request to `forward`. Returns status 502 if that throws. */
export async function openDrillListener(
  forward: (drillRequest: DrillRequest) => Promise<DrillResponse>,
): Promise<DrillListener> {
  const server = createServer(async (request, response) => {
    restoreMethod(request);
    response.setHeader('content-type', 'application/json');
    try {
      const { status, headers, body } = await forward(await drillRequestOf(request));
      response.writeHead(status, headers).end(Buffer.from(body, 'base64'));
    } catch (error) {
      response.writeHead(502).end(JSON.stringify({ errors: [messageOf(error)] }));
    }
  });
  server.on(
    'clientError',
    (error, socket: Socket) => continueWithList(server, error, socket) || socket.destroy(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    // The cast is safe, because the listener is on TCP.
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

async function drillRequestOf(request: IncomingMessage): Promise<DrillRequest> {
  return {
    method: request.method ?? '',
    target: request.url ?? '',
    headers: Object.fromEntries(
      Object.entries(request.headers).map(([name, value]) => [name, String(value)]),
    ),
    body: Buffer.concat(await request.toArray()).toString('base64'),
  };
}
