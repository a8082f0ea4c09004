/** Watches the main thread of a server, and the waits of another client. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Worker } from 'node:worker_threads';
import type { Run } from '../measurement.ts';
import type { Server, ServerOptions } from '../rig/server.ts';
import type { LoopFigures } from './inside.ts';

export type Watch = AsyncDisposable & {
  /** Returns the figures since the previous call. */
  look(): Promise<{ readonly pings: readonly number[]; readonly loop: LoopFigures }>;
};

const socketOf = (run: Run, name: string): string => join(run.scratch, `${name}.loop`);

/** Options of the server with that name. */
export function watchable(run: Run, name: string): ServerOptions {
  return {
    nodeFlags: ['--import', new URL('inside.ts', import.meta.url).href],
    env: { HOLDFAST_BENCH_SOCKET: socketOf(run, name) },
  };
}

/** The watch has to end before its server does. */
export async function watch(run: Run, { node }: Server): Promise<Watch> {
  const pinger = new Worker(new URL('pinger.ts', import.meta.url), {
    workerData: { address: node.address, caFile: node.tls.caFile },
  });
  await once(pinger, 'online');
  return run.cleanup.use({
    async look() {
      pinger.postMessage('times');
      const [pings] = await once(pinger, 'message');
      return { pings, loop: JSON.parse(await text(connect(socketOf(run, node.name)))) };
    },
    [Symbol.asyncDispose]: async () => void (await pinger.terminate()),
  });
}
