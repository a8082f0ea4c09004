/**
 * What a read costs the active node and the standbys, in processor time, at two and at three nodes:
 *
 *   node tests/chaos/nodes/reads-main.ts [reads a turn, default 10000] [turns, default 3]
 *
 * Clients read 10 versioned secrets of 300 bytes over TLS, at the active node and through the standbys in turns. Linux only.
 */

import { watchCpu } from '../../../bench/rig/usage.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { until } from '../../../tools/cluster/node.ts';
import { startPostgresqlCluster } from '../../../tools/cluster/postgresql.ts';
import { Wire } from '../wire.ts';
import { World } from '../world.ts';

const [READS = 10_000, TURNS = 3] = process.argv.slice(2).map(Number);
const KEYS = 10;
const CLIENTS = 8;

async function read(sites: readonly Site[]): Promise<void> {
  let left = READS;
  const client = async ({ node, rootToken }: Site): Promise<void> => {
    const wire = new Wire({ address: new URL(node.address).host, caFile: node.tls.caFile });
    while (left-- > 0) {
      const path = `secret/data/${left % KEYS}`;
      // A busy machine may cost the active node its lease, or a standby its connection there.
      await until(`${path} is read`, async () => (await wire.call('GET', path, rootToken)).status === 200);
    }
    wire.close();
  };
  await Promise.all(
    sites.flatMap((site) => Array.from({ length: CLIENTS / sites.length }, () => client(site))),
  );
}

/** µs a read. */
async function turn(nodes: Cluster, through: 'active node' | 'standbys'): Promise<string> {
  const active = await nodes.serving();
  const standbys = nodes.servers.filter((site) => site !== active && site.node.running);
  const payers = Object.entries({
    'active node': [active.node.pid],
    standbys: standbys.map(({ node }) => node.pid),
  }).map(([name, pids]) => ({ name, spent: watchCpu(...pids.filter((pid) => pid !== undefined)) }));
  await read(through === 'standbys' ? standbys : [active]);
  if ((await nodes.serving()) !== active) return 'another node took over: this turn does not count';
  const costs = payers.map(({ name, spent }) => `${name} ${Math.round(spent(READS))} µs`);
  return `${standbys.length + 1} nodes, clients at the ${through}: ${costs.join(', ')}`;
}

const world = new World(1);
try {
  const nodes = await startPostgresqlCluster(world, 3);
  const active = await nodes.serving();
  for (let key = 0; key < KEYS; key++)
    await active.must('POST', `secret/data/${key}`, { data: { value: 'x'.repeat(300) } });
  // Warms all nodes up.
  await turn(nodes, 'standbys');
  for (const leaving of nodes.servers.filter((site) => site !== active)) {
    for (let at = 0; at < TURNS; at++) {
      console.log(await turn(nodes, 'active node'));
      console.log(await turn(nodes, 'standbys'));
    }
    await leaving.node.stop();
  }
} finally {
  await world.end();
}
