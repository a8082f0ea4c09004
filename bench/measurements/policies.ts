/** Many policies, each with a token of its own: making them, using them all, and starting with them. */
import { measurement } from '../measurement.ts';
import { grow, readWithAll, restart } from '../rig/growth.ts';
import { secretPath } from '../rig/secrets.ts';
import { Server } from '../rig/server.ts';

const policyOf = (team: string): string => `
path "secret/data/${team}/*" { capabilities = ["create", "read", "update", "delete"] }
path "secret/metadata/${team}/*" { capabilities = ["list", "read"] }
path "transit/+/${team}" { capabilities = ["update"] }
path "${secretPath(0)}" { capabilities = ["read"] }`;

export const policies = measurement({
  about: 'making many policies, and reads under all of them beside reads under ten',
  sizes: { policies: 10_000, connections: 32, seconds: 1, rounds: 3 },
  async measure(run, { policies, ...sizes }) {
    const server = await Server.withSecrets(run, 1);
    const { client } = server;
    const tokens: string[] = [];
    await grow(run, server, policies, async (n) => {
      const team = `team-${n}`;
      await client.call('PUT', `sys/policies/acl/${team}`, { policy: policyOf(team) });
      tokens.push((await client.json('POST', 'auth/token/create', { policies: [team] })).auth.client_token);
    });
    await readWithAll(run, server, 'KV read under any policy', tokens, sizes);
    await restart(run, server);
  },
});
