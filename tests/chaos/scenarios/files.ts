/** C6: a server that runs out of file descriptors. */
import { connect, type Socket } from 'node:net';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { checkBoth } from '../check.ts';
import { startLoad } from '../load.ts';
import type { Scenario } from '../scenario.ts';
import { withFewFiles } from '../tool-launch.ts';
import type { World } from '../world.ts';

/** Opens `count` connections that send nothing. They are closed at the end of the scenario at the latest. */
export async function idleConnections(world: World, port: number, count: number): Promise<readonly Socket[]> {
  const sockets: Socket[] = [];
  world.after(async () => {
    for (const socket of sockets) socket.destroy();
  });
  const STEP = 200;
  for (let from = 0; from < count; from += STEP) {
    await Promise.all(
      Array.from(
        { length: Math.min(STEP, count - from) },
        () =>
          new Promise<void>((resolve) => {
            const socket = connect(port, '127.0.0.1');
            sockets.push(socket);
            socket.once('connect', () => resolve());
            socket.on('error', () => resolve());
            socket.once('close', () => resolve());
          }),
      ),
    );
  }
  return sockets;
}

const FILES = 128;

export const fewFilesScenario: Scenario = {
  name: 'few-files',
  covers: 'C6 R16 R20',
  about: `${FILES} descriptors and more connections than that: the link to the standby and the data live on`,
  rounds: 1,
  withoutWorkers: 'a server starts none with so few descriptors',
  async run(world) {
    const { a, b } = await world.pair();
    a.site.node.launch = withFewFiles(FILES);
    await a.site.restart();
    await settled(a.site, b.site);
    const history = world.history();
    const load = startLoad(world, a, history, world.seed, { name: `files-${world.seed}` });
    await load.reach(20);
    const idle = await idleConnections(world, a.site.node.apiPort, 3 * FILES);
    // Clients with open connections keep working, and so does replication.
    await load.reach(50);
    const known = (await b.site.drStatus()).last_wal;
    await load.reach(10);
    await until('records arrive at the standby', async () => (await b.site.drStatus()).last_wal > known);
    for (const socket of idle) socket.destroy();
    await until('new clients are served', async () => {
      const answer = await a.site.put(`after/${world.seed}`, 1).catch(() => undefined);
      return answer?.status === 200;
    });
    // A DR secondary that must reconnect also gets a descriptor.
    const more = await idleConnections(world, a.site.node.apiPort, 3 * FILES);
    const before = a.links.connections;
    a.links.reset();
    await until('the standby comes again', async () => a.links.connections > before);
    for (const socket of more) socket.destroy();
    await load.stop();
    await settled(a.site, b.site);
    world.tally.cycles += 2;
    await checkBoth(world, a.site, b.site, history);
    return `${load.failed} requests failed`;
  },
};
