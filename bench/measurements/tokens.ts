/** Many tokens, each with a lease: making them, using them all, and starting with them. */
import { measurement } from '../measurement.ts';
import { contest } from '../rig/contest.ts';
import { grow, restart } from '../rig/growth.ts';
import { callsOf, load } from '../rig/load.ts';
import { secretPath } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';

const FEW = 10;

export const tokens = measurement({
  about: 'making many tokens with leases, and reads with all of them beside reads with ten',
  sizes: { tokens: 100_000, connections: 32, seconds: 1, rounds: 3 },
  async measure(run, { tokens, connections, seconds, rounds }) {
    const server = await Server.withSecrets(run, 1);
    const { client } = server;
    await client.call('PUT', 'sys/policies/acl/reader', {
      policy: 'path "secret/*" { capabilities = ["read"] }',
    });
    const made: string[] = [];
    await grow(run, server, tokens, async () => {
      const { auth } = await client.json('POST', 'auth/token/create', { policies: ['reader'], ttl: '24h' });
      made.push(auth.client_token);
    });
    const among = (count: number) => () => {
      const calls = callsOf(Math.min(count, tokens), (n) => ({ path: secretPath(0), token: made[n] ?? '' }));
      return load(run, server, { calls, connections, seconds });
    };
    const other = { name: `${FEW} in use`, turn: among(FEW) };
    await contest(run, { name: 'KV read with any token', rounds, ours: among(tokens), other });
    await restart(run, server);
  },
});
