/** How reads and writes scale with request workers, on cores that are emulated: see `SlowThreads`. */
import { setTimeout as pause } from 'node:timers/promises';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { WARM_REQUESTS, warm } from '../rig/contest.ts';
import { type Call, load, reads, steadyLoad, writes } from '../rig/load.ts';
import { requestWorkers, Server } from '../rig/server.ts';
import { SLOWDOWN, SlowThreads } from '../rig/slow-threads.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { memoryOf, untilIdle } from '../rig/usage.ts';

/** The connections are opened at full speed. Then the queues take a moment to find their slow pace. */
const CONNECT_MS_PER_WORKER = 400;
const SETTLE_MS = 1500;
const REST_MS_MAX = 3000;
/** A turn begins with the TLS handshakes of all connections. */
const WARM_TURN_S_PER_WORKER = 2;
const WARM_TURNS_MAX = 8;

const CASES = [
  { name: '4 workers', workers: 4, times: { read: 3.5, write: 3 } },
  { name: '8 workers', workers: 8, times: { read: 5.5, write: 4 } },
] as const;

type Sizes = Readonly<Record<'secrets' | 'connections' | 'seconds', number>>;

export const workers = measurement({
  about: `4 and 8 request workers beside one, emulated: each thread has 1/${SLOWDOWN} of a core`,
  sizes: { secrets: 2000, connections: 32, seconds: 6, rounds: 3 },
  async measure(run, sizes) {
    const cases = chosen(run, CASES);
    const kinds = [
      ['read', reads(sizes.secrets)],
      ['write', writes(sizes.secrets)],
    ] as const;
    const one = await hostOf(run, 1, sizes);
    for (const [, calls] of kinds) await one.warmUp(calls);
    for (const { name, workers: count, times } of cases) {
      const many = await hostOf(run, count, sizes);
      await using server = many.server;
      for (const [kind, calls] of kinds) {
        await many.warmUp(calls);
        const other = { name: 'one worker', turn: () => one.turn(calls) };
        const tell = await alternate(run, sizes.rounds, () => many.turn(calls), other);
        tell('perSecond', `KV ${kind}, ${name}, emulated`, '/s', atLeast(times[kind], 'ratio'));
      }
      const addedMb = memoryOf(server.pid).anonymousMb - memoryOf(one.server.pid).anonymousMb;
      run.report({ name: `anonymous memory of each of ${name}`, unit: 'MB', samples: [addedMb / count] });
    }
  },
});

/** `sizes.connections` are those of each worker. */
async function hostOf(run: Run, count: number, { secrets, seconds, ...sizes }: Sizes) {
  const slow = new SlowThreads(run);
  const options = { cores: run.cores.two, ...requestWorkers(count), ...slow.options };
  const server = await Server.withSecrets(run, secrets, options);
  const connections = count * sizes.connections;
  // A single worker is the main thread. Several have the writer beside them.
  const threads = count === 1 ? 1 : count + 1;
  return {
    server,
    async warmUp(calls: readonly Call[]) {
      run.say(`warming up ${count} workers`);
      const turn = () => load(run, server, { calls, connections, seconds: count * WARM_TURN_S_PER_WORKER });
      await warm(turn, run.tiny ? 1 : WARM_TURNS_MAX, count * WARM_REQUESTS);
    },
    async turn(calls: readonly Call[]) {
      const stop = steadyLoad(run, server, { calls, connections });
      await pause(count * CONNECT_MS_PER_WORKER);
      const perSecond = await slow.during(threads, async () => {
        await pause(SETTLE_MS);
        server.dropAuditLines();
        const tookS = await secondsOf(() => pause(seconds * 1000));
        return server.auditedAnswers() / tookS;
      });
      await stop();
      await untilIdle(server.pid, REST_MS_MAX);
      return { perSecond };
    },
  };
}
