/** Many namespaces: the time to create them, the cost of a read compared with a server that has ten, and their cost when idle. */
import { setTimeout as sleep } from 'node:timers/promises';
import { measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { grow, restart } from '../rig/growth.ts';
import { callsOf, load } from '../rig/load.ts';
import { VALUE } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';
import { untilIdle, watchCpu } from '../rig/usage.ts';

const FEW = 10;
const SETTLING_MS_MAX = 20_000;
/** The lowest ratio that counts as equal, given the noise between two turns of one server. */
const SAME = 0.9;

export const namespaces = measurement({
  about: 'making many namespaces, reads in ten of them beside a server with ten, and CPU at rest',
  sizes: { namespaces: 10_000, secrets: 1000, connections: 32, seconds: 2, rounds: 8, rest: 30 },
  async measure(run, { namespaces, secrets, connections, seconds, rounds, rest }) {
    const createOn = (server: Server) => (n: number) =>
      server.client.call('POST', `sys/namespaces/n${n}`, {});
    const reading = async (server: Server, count: number) => {
      const used = (n: number) => `n${Math.floor(((n % FEW) * count) / FEW)}`;
      await server.client.many(FEW, (n) =>
        server.client.call('POST', `${used(n)}/sys/mounts/kv`, { type: 'kv' }),
      );
      const path = (n: number) => `${used(n)}/kv/k${n}`;
      await server.client.many(secrets, (n) => server.client.call('POST', path(n), { value: VALUE }));
      return () =>
        load(run, server, { calls: callsOf(secrets, (n) => ({ path: path(n) })), connections, seconds });
    };
    const many = await Server.withSecrets(run, 1);
    await grow(run, many, namespaces, createOn(many));
    // After a start both servers are equally cold.
    await restart(run, many);
    const few = await Server.withSecrets(run, 1);
    await few.client.many(FEW, createOn(few));
    const other = { name: `${FEW} namespaces`, turn: await reading(few, FEW) };
    const ours = await reading(many, namespaces);
    await contest(run, { name: 'KV read', rounds, ours, other, target: atLeast(SAME, 'ratio') });
    for (const { pid } of [many, few]) await untilIdle(pid, SETTLING_MS_MAX);
    const [ofMany, ofFew] = [watchCpu(many.pid), watchCpu(few.pid)];
    await sleep(rest * 1000);
    const beside = { name: other.name, samples: [ofFew(rest)] };
    run.report({ name: 'CPU per second at rest', unit: 'µs', samples: [ofMany(rest)], beside });
    const listS = await secondsOf(() => many.client.call('GET', 'sys/namespaces?list=true'));
    run.report({ name: 'list of all namespaces', unit: 's', samples: [listS] });
  },
});
