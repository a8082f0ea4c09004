/** Many mounts: the time to create them, and the cost of a read compared with a server that has ten. */
import { measurement } from '../measurement.ts';
import { atLeast, atMost } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { grow, restart } from '../rig/growth.ts';
import { callsOf, load } from '../rig/load.ts';
import { enablePrimary } from '../rig/replication.ts';
import { VALUE } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';
import { secondsOf } from '../rig/turns.ts';

const FEW = 10;
/** 10,000 in a minute. */
const MOUNT_S_MAX = 0.006;
/** The lowest ratio that counts as equal, given the noise between two turns of one server. */
const SAME = 0.9;

export const mounts = measurement({
  about: 'making many mounts, and reads among them beside reads among ten',
  sizes: { mounts: 10_000, secrets: 1000, connections: 32, seconds: 2, rounds: 8 },
  async measure(run, { mounts, secrets, connections, seconds, rounds }) {
    const mountOn = (server: Server) => (n: number) =>
      server.client.call('POST', `sys/mounts/m${n}`, { type: 'kv' });
    // Both servers have as many secrets, spread evenly over their mounts.
    const reading = async (server: Server, count: number) => {
      const path = (n: number): string => `m${Math.floor((n * count) / secrets)}/k${n}`;
      await server.client.many(secrets, (n) => server.client.call('POST', path(n), { value: VALUE }));
      return () =>
        load(run, server, { calls: callsOf(secrets, (n) => ({ path: path(n) })), connections, seconds });
    };
    const target = atMost(mounts * MOUNT_S_MAX);
    const many = await Server.withSecrets(run, 1);
    await grow(run, many, mounts, mountOn(many), target);
    // After a start both servers are equally cold.
    await restart(run, many);
    const few = await Server.withSecrets(run, 1);
    await few.client.many(FEW, mountOn(few));
    const other = { name: `${FEW} mounts`, turn: await reading(few, FEW) };
    const ours = await reading(many, mounts);
    await contest(run, { name: 'KV read', rounds, ours, other, target: atLeast(SAME, 'ratio') });
    const listS = await secondsOf(() => many.client.call('GET', 'sys/mounts'));
    run.report({ name: 'list of all mounts', unit: 's', samples: [listS] });
    const primary = await Server.withSecrets(run, 1);
    await enablePrimary(primary);
    run.say('making the mounts on a DR primary');
    const primaryS = await secondsOf(() => primary.client.many(mounts, mountOn(primary)));
    run.report({ name: 'time to make them on a DR primary', unit: 's', samples: [primaryS], target });
  },
});
