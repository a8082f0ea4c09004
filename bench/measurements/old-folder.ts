/** An upgrade: this version converts and serves a folder of release 0.1.0, beside a folder of its own with the same secrets. */
import { measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { load, reads, writes } from '../rig/load.ts';
import { grownServer, releasedSet, serverWithReleasedSet } from '../rig/released.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import type { Server } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { memoryOf } from '../rig/usage.ts';

const OWN = 'own folder';

export const oldFolder = measurement({
  about: 'an upgrade: start, reads and writes on a folder of release 0.1.0, beside a folder of this version',
  sizes: { secrets: 100_000, connections: 32, seconds: 2, rounds: 20 },
  prepare: (run, { secrets }) => releasedSet(run, secrets),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const old = await serverWithReleasedSet(run, 'old', secrets);
    const own = run.alone ? undefined : await grownServer(run, 'own', secrets);
    const last = secretPath(secrets - 1);
    const starting = (server: Server) => async () => {
      const readS = await secondsOf(() => server.open().then(() => server.client.call('GET', last)));
      const writeS = readS + (await secondsOf(() => server.client.call('POST', last, SECRET_BODY)));
      await server.audit();
      return { readS, writeS, rssMb: memoryOf(server.pid).rssMb };
    };
    // Only the first start finds the folder as the release left it.
    const tell = await alternate(run, 1, starting(old), own && { name: OWN, turn: starting(own) });
    tell('readS', 'first read after the upgrade, with the conversion', 's');
    tell('writeS', 'first write after the upgrade', 's');
    tell('rssMb', 'RSS after that write', 'MB');
    for (const [kind, calls] of Object.entries({ read: reads(secrets), write: writes(secrets) })) {
      const on = (server: Server) => () => load(run, server, { calls, connections, seconds });
      const other = own && { name: OWN, turn: on(own) };
      await contest(run, { name: `KV ${kind}`, rounds, ours: on(old), other, target: atLeast(0.9, 'ratio') });
    }
  },
});
