/** A service that responds with the number of the connection, and a keep-alive client that calls it. */
import { once } from 'node:events';
import type { Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { text } from '@holdfast/core/base/bytes';
import { createScope } from '@holdfast/core/base/scope';
import { type Exchange, exchange } from '../exchange.ts';
import { Faults } from './faults.ts';

/** It responds once `state.together` requests have arrived. `route` leads to `server`. */
export function keptService(t: TestContext, server: Server, route: Pick<Exchange, 'url' | 'tls'>) {
  const state = { together: 1 };
  const [faults, role] = [new Faults(), createScope()];
  t.after(() => role.end());
  const sockets: Socket[] = [];
  const waiting: ServerResponse[] = [];
  const respond = () => {
    for (const one of waiting.splice(0)) one.end(String(sockets.indexOf(one.req.socket)));
  };
  server.keepAliveTimeout = 0;
  server.on(route.tls ? 'secureConnection' : 'connection', (socket: Socket) => sockets.push(socket));
  server.on(
    'request',
    faults.http((_, response) => waiting.push(response) >= state.together && respond()),
  );
  const keeper = { owner: ['a'], until: role.signal };
  const question = { ...route, method: 'POST', headers: {}, keeper, isRepeatable: true, replyBytesMax: 99 };
  const ask = async (more: Partial<Exchange> = {}, signal?: AbortSignal) => {
    const { status, body } = await exchange({ ...question, ...more }, signal);
    await turn();
    return status === 200 ? Number(text(body)) : status;
  };
  const askTogether = async (count: number) => {
    state.together = count;
    await Promise.all(Array.from({ length: count }, () => ask()));
    state.together = 1;
  };
  const closed = (at: number) =>
    new Promise((done) => (sockets[at]?.closed ? done(at) : sockets[at]?.on('close', done)));
  const arrived = () => once(server, 'request');
  return { ...route, state, faults, role, sockets, keeper, ask, askTogether, respond, closed, arrived };
}
