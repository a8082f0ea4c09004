/** What a second core gives a server. Each server has its cores from its start, for it may size its threads by them. */
import { measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { load, reads, writes } from '../rig/load.ts';
import { Server } from '../rig/server.ts';
import { cpuMs, mainThreadMs } from '../rig/usage.ts';

export const twoCores = measurement({
  about: 'reads and writes of a server with two cores, beside one with one',
  sizes: { secrets: 1000, connections: 64, seconds: 2, rounds: 8 },
  async measure(run, { secrets, connections, seconds, rounds }) {
    const cores = run.cores.two.split(',');
    if (cores.length < 2) throw new Error('needs a machine with two cores');
    const shared = cores.includes(run.cores.load) ? ' (wrk shares the second core)' : '';
    const two = await Server.withSecrets(run, secrets, { cores: run.cores.two });
    const one = await Server.withSecrets(run, secrets);
    for (const [kind, calls] of Object.entries({ read: reads(secrets), write: writes(secrets) })) {
      const on = (server: Server) => () => load(run, server, { calls, connections, seconds });
      const other = { name: 'one core', turn: on(one) };
      const before = { all: cpuMs(one.pid), main: mainThreadMs(one.pid) };
      await contest(run, {
        name: `KV ${kind}${shared}`,
        rounds,
        ours: on(two),
        other,
        target: atLeast(1.8, 'ratio'),
      });
      // The second core can take only the rest, so this share bounds the ratio.
      const share = (mainThreadMs(one.pid) - before.main) / (cpuMs(one.pid) - before.all);
      run.report({ name: `KV ${kind}: main thread's share of the CPU`, unit: '%', samples: [100 * share] });
    }
  },
});
