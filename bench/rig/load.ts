/** Load from wrk, which takes far less of its core than any server here. One failed request fails the measurement. */
import { execFile } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Run } from '../measurement.ts';
import { SECRET_BODY, secretPath } from './secrets.ts';
import type { Server } from './server.ts';
import { untilIdle, watchCpu } from './usage.ts';

/** A request with a body is a POST. A path counts from /v1/ unless it begins with a slash. */
export type Call = { readonly path: string; readonly body?: string; readonly token?: string };

export type Load = {
  readonly calls: readonly Call[];
  readonly connections: number;
  readonly seconds: number;
  /** Where wrk runs; on the load's core by default. */
  readonly cores?: string;
};

export type Listener = { readonly address: string; readonly pid: number; readonly token?: string };

export type Served = {
  readonly count: number;
  readonly perSecond: number;
  readonly cpuUs: number;
  readonly p99Ms: number;
};

/** The maximum number of distinct requests in one turn. */
const CALLS_MAX = 100_000;
const AFTERMATH_MS_MAX = 3000;
const STEADY_S_MAX = 86_400;
/** wrk keeps a counter for each microsecond of its timeout. */
const TIMEOUT_S_MAX = 60;

/** A call for each of `count` things, or for a random choice of them where they are too many. */
export function callsOf(count: number, call: (n: number) => Call): readonly Call[] {
  const length = Math.min(count, CALLS_MAX);
  return Array.from({ length }, (_, n) => call(length < count ? randomInt(count) : n));
}

export const reads = (secrets: number) => callsOf(secrets, (n) => ({ path: secretPath(n) }));
export const writes = (secrets: number) =>
  callsOf(secrets, (n) => ({ path: secretPath(n), body: SECRET_BODY }));

/** Writes of secrets that are numbered from `first` on. */
export const creations = (first: number, count: number) =>
  callsOf(count, (n) => ({ path: secretPath(first + n), body: SECRET_BODY }));

export async function load(run: Run, server: Server, asked: Load): Promise<Served> {
  const { node, pid, keys } = server;
  const served = await loadListener(run, { address: node.address, pid, token: keys.token }, asked);
  server.dropAuditLines();
  return served;
}

export async function loadListener(run: Run, listener: Listener, asked: Load): Promise<Served> {
  const args = wrkCommand(run, listener, asked);
  const spent = watchCpu(listener.pid);
  const { count, tookUs, p99Us } = summaryOf((await promisify(execFile)('taskset', args)).stdout, asked);
  // Work that the load leaves behind belongs to its cost, and must not fall into the turn of the other side.
  await untilIdle(listener.pid, AFTERMATH_MS_MAX);
  const cpuUs = spent(count);
  return { count, perSecond: (count * 1e6) / tookUs, cpuUs, p99Ms: p99Us / 1000 };
}

/**
 * Runs a continuous load until the returned function is called. That function returns the requests per second, and throws if one
 * failed.
 */
export function steadyLoad(
  run: Run,
  { node, pid, keys }: Server,
  asked: Omit<Load, 'seconds'>,
): () => Promise<number> {
  const listener = { address: node.address, pid, token: keys.token };
  const running = promisify(execFile)(
    'taskset',
    wrkCommand(run, listener, { ...asked, seconds: STEADY_S_MAX }),
  );
  // A load that nobody has stopped is killed.
  running.catch(() => undefined);
  run.cleanup.defer(() => void running.child.kill('SIGKILL'));
  return async () => {
    running.child.kill('SIGINT');
    const { count, tookUs } = summaryOf((await running).stdout, asked);
    return (count * 1e6) / tookUs;
  };
}

function summaryOf(
  printed: string,
  { calls }: Pick<Load, 'calls'>,
): Readonly<Record<'count' | 'tookUs' | 'p99Us', number>> {
  const { count, tookUs, p99Us, refused, lost } = JSON.parse(printed.slice(printed.lastIndexOf('{')));
  if (refused + lost > 0)
    throw new Error(
      `${refused + lost} of ${count} requests such as ${calls[0]?.path} failed, ${refused} of them with an error status`,
    );
  if (count === 0) throw new Error(`no request such as ${calls[0]?.path} was answered`);
  return { count, tookUs, p99Us };
}

/** The arguments of taskset. */
function wrkCommand(run: Run, listener: Listener, asked: Load): string[] {
  const { calls, connections, seconds, cores = run.cores.load } = asked;
  const file = join(run.scratch, `calls-${listener.pid}`);
  const line = ({ path, body = '', token = listener.token ?? 'none' }: Call): string =>
    [body === '' ? 'GET' : 'POST', path.startsWith('/') ? path : `/v1/${path}`, token, body].join('\t');
  writeFileSync(file, calls.map(line).join('\n'));
  return [
    ...['-c', cores, 'wrk'],
    ...['-t1', `-c${connections}`, `-d${seconds}s`, `--timeout=${Math.min(seconds + 1, TIMEOUT_S_MAX)}s`],
    ...['-s', join(import.meta.dirname, 'load.lua'), listener.address, '--', file],
  ];
}
