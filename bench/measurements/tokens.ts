/** Many tokens, each with a lease: creating them, using them all, and starting with them. */
import { measurement } from '../measurement.ts';
import { grow, readWithAll, restart } from '../rig/growth.ts';
import { Server } from '../rig/server.ts';

export const tokens = measurement({
  about: 'making many tokens with leases, and reads with all of them beside reads with ten',
  sizes: { tokens: 100_000, connections: 32, seconds: 1, rounds: 3 },
  async measure(run, { tokens, ...sizes }) {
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
    await readWithAll(run, server, 'KV read with any token', made, sizes);
    await restart(run, server);
  },
});
