/** Reads on a performance standby of three Raft nodes, beside reads on the active node. */
import { healthOf, until } from '../../tools/cluster/node.ts';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { WARM_REQUESTS, warm } from '../rig/contest.ts';
import { reads } from '../rig/load.ts';
import { RaftCluster, raftOptions } from '../rig/raft.ts';
import { Regions } from '../rig/regions.ts';
import { Server } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';

const CASES = [
  { name: 'one cluster', isSecondary: false, figure: 'KV read' },
  { name: 'performance secondary', isSecondary: true, figure: 'KV read on a secondary' },
] as const;

/** A worker starts under load, and compiles the same code again. */
const WARM_FACTOR = 4;

export const standby = measurement({
  about: 'reads on a performance standby beside the active node, also of a performance secondary',
  sizes: { secrets: 2000, connections: 32, seconds: 2, rounds: 3 },
  prepare: needBundledEtcd,
  async measure(run, { secrets, connections, seconds, rounds }) {
    const options = { ...raftOptions(run), extraConfig: 'disable_performance_standby = false' };
    for (const { name, isSecondary, figure } of chosen(run, CASES)) {
      const primary = await Server.withSecrets(run, secrets, options);
      const first = isSecondary
        ? await (await Regions.around(run, primary)).join(await Server.fresh(run, 'secondary', options))
        : primary;
      const cluster = await RaftCluster.around(run, first, options);
      const active = await cluster.active();
      const reader = await until('a standby serves reads', async () => {
        for (const server of cluster.servers) if ((await healthOf(server.node)) === 473) return server;
        return undefined;
      });
      const on = (server: Server) => async () => {
        const before = await servedByWorkers(server);
        const served = await cluster.load({ calls: reads(secrets), connections, seconds }, server);
        // The audit device is replicated, so a secondary writes the primary's file.
        primary.dropAuditLines();
        // The load does not count the requests that are in flight at its end.
        const share = Math.min(1, ((await servedByWorkers(server)) - before) / served.count);
        const onWorkers = share * served.perSecond;
        return { ...served, perCore: 1e6 / served.cpuUs, onWorkers, percent: 100 * share };
      };
      run.say(`${name}: warming up`);
      const turnsMax = run.tiny ? 1 : WARM_FACTOR * rounds;
      for (const server of [reader, active]) await warm(on(server), turnsMax, WARM_FACTOR * WARM_REQUESTS);
      const tell = await alternate(run, rounds, on(reader), { name: 'the active node', turn: on(active) });
      tell('perCore', `${figure} per core`, '/s', atLeast(0.7, 'ratio'));
      tell('perSecond', figure, '/s');
      tell('p99Ms', `${figure}: p99`, 'ms');
      tell('onWorkers', `${figure}: on request workers`, '/s');
      tell('percent', `${figure}: share of request workers`, '%');
      await Promise.all(
        [...new Set([primary, ...cluster.servers])].map((server) => server[Symbol.asyncDispose]()),
      );
    }
  },
});

function servedByWorkers(server: Server): Promise<number> {
  return server.metric('vault_core_worker_served');
}
