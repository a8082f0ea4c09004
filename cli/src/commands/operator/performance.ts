/** The commands that examine performance replication, and put back its lost writes. */

import type { ReplicationCluster, ReplicationLink, ReplicationTopology } from '@holdfast/api/history';
import type { PerformanceReadiness } from '@holdfast/api/performance-readiness';
import { exactly } from '../../arguments.ts';
import { lagText } from '../../client/performance-status.ts';
import { command, group } from '../../command.ts';
import { columns, table } from '../../output/table.ts';
import { wrap } from '../../output/wrap.ts';
import { autoFailoverRows } from './dr/auto-failover/print.ts';
import { doctorFields, printDiagnosis } from './dr/doctor.ts';
import { PUT_BACK_FLAGS, runPutBack } from './dr/put-back.ts';
import { checksText } from './dr/responses.ts';
import { printTyped } from './performance/print-typed.ts';

export const performance = group({
  name: 'operator performance',
  synopsis: 'Monitor and manage performance replication',
  help: `
Usage: {program} operator performance <subcommand> [options] [args]

  Shows the status of performance replication, manages paths filters, and
  puts back the writes that a promotion stranded. To change a cluster's role,
  use "write" under sys/replication/performance.

  Enable a primary, and generate the activation token of a secondary:

      $ {program} write -f sys/replication/performance/primary/enable
      $ {program} write sys/replication/performance/primary/secondary-token id=us

  Keep a mount from that secondary:

      $ {program} operator performance filter set -mode=deny us eu-data/

  Show the replication status of this cluster, and of the whole set:

      $ {program} operator performance status
      $ {program} operator performance topology
`,
});

export const performanceReadiness = command({
  name: 'operator performance readiness',
  synopsis: 'Shows whether this cluster is healthy and can be promoted',
  help: `
Usage: {program} operator performance readiness [options]

  Runs the readiness checks of performance replication. Each reports "go"
  (pass), "warn" or "stop" (fail), with a reason and a remedy. A secondary
  also shows what a promotion may lose (RPO). Only a hardened listener
  requires a token. The exit code is 2 if a check fails.

      $ {program} operator performance readiness
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const { state } = await printTyped<PerformanceReadiness>(
      call,
      'Error reading the readiness',
      (await call.connect()).read('sys/replication/performance/verdict'),
      ({ summary, checks, loss }) => [
        wrap(summary),
        checksText(checks),
        loss !== null && !summary.includes(loss) && wrap(loss),
      ],
    );
    return state === 'stop' ? 2 : 0;
  },
});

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

export const performanceDoctor = command({
  name: 'operator performance doctor',
  synopsis: 'Diagnoses the connection to a performance primary',
  help: `
Usage: {program} operator performance doctor [options] [ADDRESS] [K=V...]

  The server checks the address, DNS, route, TLS, certificate, ALPN, proxies,
  clock and version. It changes nothing, and the activation token stays valid.
  Your token needs the sudo capability.

  Before you enable a secondary, pass the parameters of secondary/enable:

      $ {program} operator performance doctor token=@token.txt ca_cert=@ca.pem

  On a performance secondary, it checks the connection to the current primary:

      $ {program} operator performance doctor

  The exit code is 2 if a check fails.
`,
  output: ['format'],
  async run(call) {
    const fields = await doctorFields(call);
    return printDiagnosis(call, (await call.connect()).write('sys/replication/performance/doctor', fields));
  },
});

export const performancePutBack = command({
  name: 'operator performance put-back',
  synopsis: 'Puts back writes that were stranded by a promotion',
  help: `
Usage: {program} operator performance put-back [options] [PATH...]

  Run it on the performance primary, after the former primary has rejoined with
  update-primary. Your token needs the sudo capability. Without PATH it lists
  the stranded writes and changes nothing:

      $ {program} operator performance put-back

  Put back selected writes, or all that are ready:

      $ {program} operator performance put-back secret/data/app
      $ {program} operator performance put-back -all

  A path that has changed since the promotion is a conflict, and is skipped. To
  overwrite it, pass the CAS value from the list in -cas. The exit code is 2 if
  a selected write was not put back.

  "operator dr stranded" on the former primary exports or drops the set.
`,
  flags: PUT_BACK_FLAGS,
  output: ['format'],
  run: (call) => runPutBack(call, 'performance'),
});
