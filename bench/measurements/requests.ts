/** The common requests beside OpenBao or Vault: TLS, an audit device and durable storage on both sides. */
import { needVault } from '../../tools/need.ts';
import { chosen, type Measurement, measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { contest, WARM_REQUESTS } from '../rig/contest.ts';
import { load, reads, writes } from '../rig/load.ts';
import { twoCoresOf } from '../rig/machine.ts';
import { peerOf, Server } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';
import { memoryOf } from '../rig/usage.ts';

const CREATE = { path: 'auth/token/create', body: JSON.stringify({ policies: ['default'], ttl: '1h' }) };

type Setting = {
  /** Whether each server has two cores, which the load shares. It has them from its start, and may size its threads by them. */
  readonly isShared: boolean;
  /** The minimum ratios to OpenBao. */
  readonly times: {
    readonly read: number;
    readonly loneRead?: number;
    readonly write: number;
    readonly token: number;
  };
};

const ONE_CORE: Setting = { isShared: false, times: { read: 2.2, loneRead: 1.5, write: 2.3, token: 4.3 } };
const TWO_CORES: Setting = { isShared: true, times: { read: 1.8, write: 2.2, token: 3.2 } };
/** Up to two workers and the writer, each of which compiles its own code. */
const THREADS_ON_TWO_CORES = 3;

export const requests = requestsBeside('OpenBao', ONE_CORE);
export const twoCores = requestsBeside('OpenBao', TWO_CORES);
export const vault = requestsBeside('Vault', ONE_CORE, needVault);

function requestsBeside(product: string, { isShared, times }: Setting, program?: () => string): Measurement {
  const where = isShared ? 'two cores shared with the load' : 'one core';
  return measurement({
    about: `KV read, durable KV write and token creation on ${where}, beside ${product}`,
    sizes: { secrets: 2000, connections: 32, seconds: 2, rounds: 8 },
    prepare: (run) => peerOf(run, program),
    async measure(run, { secrets, connections, seconds, rounds }) {
      const cases = chosen(run, [
        { name: 'KV read', calls: reads(secrets), connections, least: times.read },
        { name: 'KV read, one connection', calls: reads(secrets), connections: 1, least: times.loneRead },
        { name: 'durable KV write', calls: writes(secrets), connections, least: times.write },
        { name: 'token creation', calls: [CREATE], connections, least: times.token },
      ]);
      const place = isShared ? { cores: twoCoresOf(run) } : {};
      const warmRequests = WARM_REQUESTS * (isShared ? THREADS_ON_TWO_CORES : 1);
      const peer = peerOf(run, program);
      const ours = await Server.withSecrets(run, secrets, place);
      const theirs = peer && { ...peer, server: await Server.withSecrets(run, secrets, { peer, ...place }) };
      for (const { name, least, ...asked } of cases) {
        const on = (server: Server) => () => load(run, server, { ...asked, ...place, seconds });
        const other = theirs && { ...theirs, turn: on(theirs.server) };
        const isJudged = least !== undefined && peer?.name.startsWith('OpenBao');
        const target = isJudged ? atLeast(least, 'ratio') : undefined;
        await contest(run, { name, rounds, ours: on(ours), other, target, warmRequests });
      }
      const of = (server: Server) => async () => memoryOf(server.pid);
      const tell = await alternate(
        run,
        1,
        of(ours),
        theirs && { name: theirs.name, turn: of(theirs.server) },
      );
      tell('rssMb', 'RSS at the end', 'MB');
      tell('anonymousMb', 'anonymous memory at the end', 'MB');
    },
  });
}
