/** Sends one request many times over raw connections, in ways that no well-behaved client would. */
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { type ConnectionOptions, connect, createSecureContext, type TLSSocket } from 'node:tls';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import type { Expensive } from './requests.ts';

export const DELIVERIES = ['burst', 'pipelined', 'never read', 'abandoned', 'unfinished'] as const;

export type Flood = {
  readonly request: Expensive;
  readonly token: string;
  readonly delivery: (typeof DELIVERIES)[number];
  readonly connections: number;
  /** The requests on each connection. */
  readonly depth: number;
  /** How long a client that does not read, or does not finish, stays. */
  readonly holdMs: number;
};

export type Target = { readonly host: string; readonly port: number; readonly ca: string };

/** The limit for a silent connection, which only decides how late a test notices a hang. */
const NEVER_MS = 180_000;

type Statuses = ReadonlyMap<number, number>;

/**
 * Sends the floods together from another thread, so that they delay the test's other clients only through the server. Resolves when
 * every connection has ended, with the number of responses of each status that each flood has read.
 */
export async function flood(target: Target, ...plans: readonly Flood[]): Promise<readonly Statuses[]> {
  const [statuses] = await once(
    new Worker(import.meta.filename, { workerData: { target, plans }, execArgv: [] }),
    'message',
  );
  return statuses;
}

async function sendAll({ host, port, ca }: Target, plan: Flood): Promise<Statuses> {
  const target = { host, port, secureContext: createSecureContext({ ca }) };
  const statuses = new Map<number, number>();
  const body = Buffer.from(plan.request.body ?? '');
  const sockets = await Promise.all(Array.from({ length: plan.connections }, () => open(target)));
  await Promise.all(sockets.map((socket) => send(socket, plan, body, statuses)));
  return statuses;
}

async function open(target: ConnectionOptions): Promise<TLSSocket> {
  const socket: TLSSocket = connect(target).setTimeout(NEVER_MS, () => socket.destroy());
  socket.on('error', () => socket.destroy());
  await new Promise((resolve) => socket.once('secureConnect', resolve).once('close', resolve));
  return socket;
}

async function send(
  socket: TLSSocket,
  plan: Flood,
  body: Buffer,
  statuses: Map<number, number>,
): Promise<void> {
  const { delivery, depth, holdMs } = plan;
  if (socket.destroyed) return;
  const closed = new Promise((resolve) => socket.once('close', resolve));
  const head = Buffer.from(headOf(plan, body, 'keep-alive'));
  const parts = [...Array.from({ length: depth - 1 }, () => head), Buffer.from(headOf(plan, body, 'close'))]
    .flatMap((one) => [one, body])
    .filter(({ length }) => length > 0);
  if (delivery === 'unfinished') parts.push(...parts.splice(-1).map((last) => last.subarray(0, -1)));
  socket.cork();
  for (const part of parts) socket.write(part);
  socket.uncork();
  if (delivery === 'abandoned') socket.destroySoon();
  if (delivery === 'burst' || delivery === 'pipelined') {
    socket.on('data', (chunk: Buffer) => {
      const status = Number(/^HTTP\/1\.1 (\d+)/.exec(chunk.toString('latin1', 0, 12))?.[1]);
      if (status > 0) statuses.set(status, (statuses.get(status) ?? 0) + 1);
    });
  } else {
    await Promise.race([closed, pause(holdMs)]);
    socket.destroy();
  }
  await closed;
}

function headOf(
  { request: { method, path, headers = [] }, token }: Flood,
  body: Buffer,
  connection: string,
): string {
  const lines = [
    `${method} /v1/${path} HTTP/1.1`,
    'Host: localhost',
    `Connection: ${connection}`,
    ...headers,
  ];
  if (token !== '') lines.push(`X-Vault-Token: ${token}`);
  if (body.length > 0) lines.push(`Content-Length: ${body.length}`);
  return `${lines.join('\r\n')}\r\n\r\n`;
}

parentPort?.postMessage(
  await Promise.all(workerData.plans.map((plan: Flood) => sendAll(workerData.target, plan))),
);
