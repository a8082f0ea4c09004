/** Watches the main thread of a server, and the waits of another client. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Worker } from 'node:worker_threads';
import type { Run } from '../measurement.ts';
import type { Server, ServerOptions } from '../rig/server.ts';
import type { LoopFigures } from './inside.ts';

const socketOf = (run: Run): string => join(run.scratch, 'loop');

/** For the one server of a run that is watched. */
export function watchable(run: Run): ServerOptions {
  return {
    nodeFlags: ['--import', new URL('inside.ts', import.meta.url).href],
    env: { HOLDFAST_BENCH_SOCKET: socketOf(run) },
  };
}

/** Gives a function that tells the figures since its last call. */
export async function watch(run: Run, { node }: Server) {
  const pinger = new Worker(new URL('pinger.ts', import.meta.url), {
    workerData: { address: node.address, caFile: node.tls.caFile },
  });
  run.cleanup.adopt(pinger, async () => void (await pinger.terminate()));
  await once(pinger, 'online');
  return async (): Promise<{ readonly pings: readonly number[]; readonly loop: LoopFigures }> => {
    pinger.postMessage('times');
    const [pings] = await once(pinger, 'message');
    return { pings, loop: JSON.parse(await text(connect(socketOf(run)))) };
  };
}
