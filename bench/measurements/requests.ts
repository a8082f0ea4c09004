/** The common requests beside OpenBao or Vault: TLS, an audit device and durable storage on both sides. */
import { needVault } from '../../tools/need.ts';
import { chosen, type Measurement, measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { load, reads, writes } from '../rig/load.ts';
import { peerOf, Server } from '../rig/server.ts';
import { inTurns } from '../rig/turns.ts';
import { memoryOf } from '../rig/usage.ts';

const CREATE = { path: 'auth/token/create', body: JSON.stringify({ policies: ['default'], ttl: '1h' }) };

export const requests = requestsBeside('OpenBao');
export const vault = requestsBeside('Vault', needVault);

function requestsBeside(product: string, program?: () => string): Measurement {
  return measurement({
    about: `KV read, durable KV write and token creation, beside ${product}`,
    sizes: { secrets: 2000, connections: 32, seconds: 2, rounds: 8 },
    prepare: (run) => peerOf(run, program),
    async measure(run, { secrets, connections, seconds, rounds }) {
      const cases = chosen(run, [
        { name: 'KV read', calls: reads(secrets), connections, times: 2 },
        { name: 'KV read, one connection', calls: reads(secrets), connections: 1, times: 1.5 },
        { name: 'durable KV write', calls: writes(secrets), connections, times: 3 },
        { name: 'token creation', calls: [CREATE], connections, times: 5 },
      ]);
      const peer = peerOf(run, program);
      const ours = await Server.withSecrets(run, secrets);
      const theirs = peer && { ...peer, server: await Server.withSecrets(run, secrets, { peer }) };
      for (const { name, times, ...asked } of cases) {
        const on = (server: Server) => () => load(run, server, { ...asked, seconds });
        const other = theirs && { ...theirs, turn: on(theirs.server) };
        // The targets are ratios to OpenBao.
        const target = peer?.name.startsWith('OpenBao') ? atLeast(times, 'ratio') : undefined;
        await contest(run, { name, rounds, ours: on(ours), other, target });
      }
      const of = (server: Server) => async () => memoryOf(server.pid);
      const tell = await inTurns(run, 1, of(ours), theirs && { name: theirs.name, turn: of(theirs.server) });
      tell('rssMb', 'RSS at the end', 'MB');
      tell('anonymousMb', 'anonymous memory at the end', 'MB');
    },
  });
}
