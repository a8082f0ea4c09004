/** Startup cost of the installed program: a new server with its Web UI, and the shortest command. */
import { join } from 'node:path';
import { layTree } from '../../packaging/tree.ts';
import { must } from '../../tools/need.ts';
import { measurement } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { peerOf, Server, type ServerOptions } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { cpuMs } from '../rig/usage.ts';

export const launch = measurement({
  about: 'CPU until a new server answers, beside OpenBao, and `holdfast version` beside bare Node.js',
  sizes: { rounds: 15 },
  prepare: (run) => peerOf(run),
  async measure(run, { rounds }) {
    // As on a bare machine: each of these names hundreds of CAs that Node.js reads first.
    for (const name of ['NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE']) delete process.env[name];
    const root = join(run.scratch, 'installed');
    layTree(root);
    const starting = (options: ServerOptions) => async () => {
      await using server = await Server.create(run, 'server', options);
      await server.node.start();
      await server.client.call('GET', 'sys/init');
      return { cpuMs: cpuMs(server.pid) };
    };
    const peer = peerOf(run);
    const other = peer && { name: peer.name, turn: starting({ peer }) };
    const tellStart = await alternate(run, rounds, starting({ ui: true, root }), other);
    tellStart('cpuMs', 'CPU until sys/init answers', 'ms', atMost(250));
    const running =
      (program: string, ...args: string[]) =>
      async () => ({
        ms: 1000 * (await secondsOf(async () => must(program, args))),
      });
    const bare = { name: 'node -e 0', turn: running(process.execPath, '-e', '0') };
    const tellCommand = await alternate(run, rounds, running(join(root, 'bin', 'holdfast'), 'version'), bare);
    tellCommand('ms', 'holdfast version', 'ms', atMost(1.5, 'ratio'));
  },
});
