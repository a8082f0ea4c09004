/** Which floods are sent: those that once ended a server, and generated ones. */
import type { Random } from '../chaos/random.ts';
import { DELIVERIES, type Flood } from './flood.ts';
import { type Expensive, expensiveRequest, type Operation, wide } from './requests.ts';
import type { Caller, Tenant } from './tenant.ts';

export type Volume = { readonly bytes: number; readonly connections: number; readonly holdMs: number };

/** Enough to end a server that keeps what it is sent. */
export const FULL: Volume = { bytes: 96e6, connections: 512, holdMs: 3000 };
/** Enough to find a request that becomes far larger than it is. */
export const PROBE: Volume = { bytes: 6e6, connections: 16, holdMs: 200 };

const PIPELINED_CONNECTIONS = 4;
const DEPTH_MAX = 3000;

export function generatedFlood(
  operation: Operation,
  { namespace, tokens }: Tenant,
  caller: Caller,
  volume: Volume,
  random: Random,
): Flood {
  const request = expensiveRequest(operation, namespace, random);
  return floodOf(request, tokens[caller], random.pick(DELIVERIES), volume);
}

export function floodOf(
  request: Expensive,
  token: string,
  delivery: Flood['delivery'],
  volume: Volume,
): Flood {
  const bytes = request.path.length + (request.body?.length ?? 0) + (request.headers?.join().length ?? 0);
  const count = Math.max(2, Math.min(Math.floor(volume.bytes / bytes), 8 * volume.connections));
  const isDeep = delivery === 'pipelined' || delivery === 'never read';
  const connections = Math.min(count, delivery === 'pipelined' ? PIPELINED_CONNECTIONS : volume.connections);
  const depth = isDeep ? Math.min(DEPTH_MAX, Math.floor(count / connections)) : 1;
  return { request, token, delivery, connections, depth, holdMs: volume.holdMs };
}

/** Each of these is within the limits, and grows a server by gigabytes unless it is charged for what it becomes. */
export function knownFloods({ namespace, tokens }: Tenant): readonly Flood[] {
  const post = (shape: string, path: string, value: string, count = 240_000): Expensive => ({
    shape,
    method: 'POST',
    path,
    body: `{"batch_input":${wide(value, count)}}`,
  });
  const get = (shape: string, name: string): Expensive => ({
    shape,
    method: 'GET',
    path: `${namespace}/cubbyhole/${name}`,
  });
  const numbers = post('numbers', `${namespace}/transit/encrypt/x`, '1');
  const headers = Array.from({ length: 1900 }, (_, n) => `X-${n}: ${'x'.repeat(16)}`);
  const unread = { token: tokens.default, delivery: 'never read', holdMs: 5000 } as const;
  return [
    { ...floodOf(numbers, '', 'pipelined', FULL), connections: 1, depth: 12 },
    floodOf(post('empty objects', 'nothing/here', '{}'), '', 'burst', FULL),
    floodOf(post('empty objects', 'nothing/here', '{}'), 'hvs.invented', 'abandoned', FULL),
    floodOf(post('a few kilobytes of objects', 'sys/unseal', '{}', 2200), '', 'pipelined', PROBE),
    { ...unread, request: get('a long secret', 'x'), connections: 1, depth: 3000 },
    { ...unread, request: get('a long secret', 'x'), connections: 600, depth: 8 },
    { ...unread, request: get('a wide secret', 'wide'), connections: 600, depth: 2 },
    { ...unread, request: get('long names', '?list=true'), connections: 600, depth: 8 },
    { ...unread, request: { ...get('many headers', 'none'), headers }, connections: 600, depth: 4 },
    { ...unread, request: get('a refusal', 'x'), token: '', connections: 200, depth: 3000, holdMs: 2000 },
  ];
}

export function nameOf({
  request: { method, path, shape },
  token,
  delivery,
  connections,
  depth,
}: Flood): string {
  const sender = token === '' ? 'without a token' : 'with a token';
  return `${connections} x ${depth} ${method} ${path.slice(0, 80)} (${shape}) ${sender}, ${delivery}`;
}
