import type { ReplicationCluster, ReplicationLink, ReplicationTopology } from '@holdfast/api/history';
import { exactly } from '../../../arguments.ts';
import { lagText } from '../../../client/performance-status.ts';
import { command } from '../../../command.ts';
import { columns, table } from '../../../output/table.ts';
import { autoFailoverRows } from '../dr/auto-failover/print.ts';
import { printTyped } from './print-typed.ts';

export const performanceTopology = command({
  name: 'operator performance topology',
  synopsis: 'Shows the clusters with their performance and DR links',
  help: `
Usage: {program} operator performance topology [options]

  Shows every cluster of the performance replication set and its DR
  secondaries, then each link with its lag. It works on any of these clusters,
  and marks that one with "*". Only a hardened listener requires a token.

      $ {program} operator performance topology
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    await printTyped<ReplicationTopology>(
      call,
      'Error reading the topology',
      (await call.connect()).read('sys/replication/topology'),
      ({ clusters, links, auto_failover }) => [
        table([['Cluster', 'Performance', 'DR', 'Address', 'Nodes'], ...clusters.map(clusterRow)]),
        links.length === 0
          ? 'This cluster has no replication links.'
          : table([
              ['Link', 'Primary', 'Secondary', 'Connection', 'Lag'],
              ...links.map((link) => linkRow(link, clusters)),
            ]),
        columns(autoFailoverRows(auto_failover)),
      ],
    );
    return 0;
  },
});

function clusterRow(cluster: ReplicationCluster): readonly string[] {
  return [
    `${cluster.cluster_name}${cluster.this_cluster ? ' *' : ''}`,
    cluster.performance_mode,
    cluster.dr_mode,
    cluster.api_address,
    cluster.nodes.map(({ address, state }) => `${address} ${state ?? ''}`.trim()).join(', '),
  ];
}

function linkRow(link: ReplicationLink, clusters: readonly ReplicationCluster[]): readonly string[] {
  const { kind, from, to, connected, lag_seconds } = link;
  const nameOf = (at: number): string => clusters[at]?.cluster_name ?? '';
  const connection = connected === null ? 'unknown' : connected ? 'connected' : 'disconnected';
  return [kind, nameOf(from), nameOf(to), connection, lagText(lag_seconds, connected === true)];
}
