/** `operator dr demote`: stops a former primary that has not learned of its successor. It needs no link between the sites. */
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { ObservedCluster, Plan, WhoServes } from '@holdfast/api/failover';
import { clusterWithAddress, writersIn } from '@holdfast/api/who-serves';
import { exactly } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { command } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { wrap } from '../../../output/wrap.ts';
import { checkName, confirmByName } from './cluster-name.ts';
import { writersSeenFromHere } from './known-clusters.ts';
import { requestDr } from './responses.ts';
import { WORKFLOW_FLAGS } from './workflow.ts';

export const drDemote = command({
  name: 'operator dr demote',
  synopsis: 'Stops a former primary that still accepts writes',
  help: `
Usage: {program} operator dr demote [options]

  Ends a split brain. Run it on the former primary, with the on-call token. It
  stops serving clients at once, and needs no link to the other site. It keeps
  all its writes: "operator dr follow" later saves them as stranded writes.

      $ {program} operator dr demote

  The command refuses unless it finds another primary that is not older than
  this one. To exchange the roles of two healthy sites, use "switchover".
`,
  flags: {
    cluster: WORKFLOW_FLAGS.cluster,
    force: {
      kind: 'bool',
      usage:
        'Overrides the refusal when no newer primary is found. Risk: no cluster serves afterwards, until you promote one.',
    },
    yes: WORKFLOW_FLAGS.yes,
  },
  async run(call) {
    exactly(0, call.args);
    const { terminal, program, flags } = call;
    const client = await call.connect();
    const reader = client.forPreflight();
    const [status, plan] = await orFail(
      'Error reading replication status',
      Promise.all([requestDr<AnyStatus>(reader, 'status'), requestDr<Plan>(reader, 'follow')]),
    );
    const { cluster } = plan;
    const name = cluster.cluster_name || cluster.cluster_id;
    checkName(plan, flags.cluster || cluster.cluster_id);
    if (status.mode === 'disabled')
      throw new Failure(2, `Error demoting: ${name} belongs to no replication set.`);
    if (status.mode !== 'primary') {
      terminal.output(`${name} is not a primary, and serves no clients. Nothing has changed.`);
      return 0;
    }
    // Behind a load balancer, the two clusters may take turns to respond.
    const rivals = (await rivalsOf(reader, status)).filter(
      ({ cluster_id }) => cluster_id !== cluster.cluster_id,
    );
    const successor = rivals.find(({ epoch }) => (epoch ?? 0) >= (status.epoch?.counter ?? 0));
    if (successor === undefined && !status.fenced && !flags.force) {
      const cause = rivals[0]
        ? `${name} is the newer primary. Run this command on ${clusterWithAddress(rivals[0])} instead.`
        : `no other primary is found, so no cluster may serve without ${name}. If you know that another was promoted, add -force.`;
      throw new Failure(2, wrap(`Error demoting: ${cause} Nothing has changed.`));
    }
    const remains = successor ? ` ${clusterWithAddress(successor)} remains the primary.` : '';
    terminal.warn(`${wrap(`Plan: ${name} stops serving clients, and keeps its writes.${remains}`)}\n`);
    if (!flags.yes && flags.cluster === '') await confirmByName(call, plan);
    const body = { cluster: cluster.cluster_id };
    // The response's warnings are not shown: they are about a planned promotion of this cluster's secondaries.
    await orFail('Error demoting', client.write('sys/replication/dr/primary/demote', body));
    terminal.output(
      `Success! ${name} no longer serves clients. Once it can reach the new primary,\nrejoin it:\n\n    ${program} operator dr follow -address=${client.addressText}`,
    );
    return 0;
  },
});

/** The other primaries of its replication set that this machine or the server finds serving. */
async function rivalsOf(client: Client, status: AnyStatus): Promise<readonly ObservedCluster[]> {
  const found = await Promise.all([
    writersSeenFromHere(client, status),
    requestDr<WhoServes>(client, 'serving').then(
      ({ clusters }) => writersIn(clusters),
      () => [],
    ),
  ]);
  return found.flat().filter(({ state }) => state === 'serving');
}
