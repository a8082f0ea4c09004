/** HashiCorp's KV plugin as an external process, with the same binary on both sides. */

import { until } from '../../tools/cluster/node.ts';
import { PluginDirectory } from '../../tools/cluster/plugin-directory.ts';
import { needPlugin } from '../../tools/need.ts';
import { chosen, measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { load, reads } from '../rig/load.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import { peerOf, Server, type ServerOptions } from '../rig/server.ts';

const needKv = (): string => needPlugin('vault-plugin-secrets-kv', { isOptimized: true });

export const plugin = measurement({
  about: 'a read through the external KV plugin on one core, beside OpenBao',
  sizes: { secrets: 500, connections: 32, seconds: 2, rounds: 8 },
  prepare: (run) => needKv() && peerOf(run),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const directory = run.cleanup.use(new PluginDirectory());
    const binary = directory.add(needKv());
    async function start(options: ServerOptions): Promise<Server> {
      const server = await Server.withSecrets(run, 0, { ...options, extraConfig: directory.setting });
      const { client } = server;
      await client.call('DELETE', 'sys/mounts/secret');
      await client.call('PUT', 'sys/plugins/catalog/secret/external-kv', binary);
      await client.call('POST', 'sys/mounts/secret', { type: 'external-kv' });
      await client.call('POST', 'sys/mounts/secret/tune', { options: { version: '2' } });
      // The plugin prepares its storage in the background.
      await until('the plugin serves', () => client.call('GET', 'secret/config').catch(() => undefined));
      await client.many(secrets, (n) => client.call('POST', secretPath(n), SECRET_BODY));
      return server;
    }
    const peer = peerOf(run);
    const cases = chosen(run, [
      {
        name: 'plugin read',
        connections,
        target: peer?.name.startsWith('OpenBao') ? atLeast(0.7, 'ratio') : undefined,
      },
      { name: 'plugin read, one connection', connections: 1, target: undefined },
    ]);
    const ours = await start({});
    const theirs = peer && { ...peer, server: await start({ peer }) };
    for (const { name, target, ...asked } of cases) {
      const on = (server: Server) => () => load(run, server, { ...asked, calls: reads(secrets), seconds });
      const other = theirs && { ...theirs, turn: on(theirs.server) };
      await contest(run, { name, rounds, ours: on(ours), other, target });
    }
  },
});
