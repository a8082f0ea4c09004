/**
 * A rolling upgrade, the active node last. From a release it moves one side of the DR pair to the build under test, secondaries
 * first. Otherwise the program stays the same, and autopilot sees a higher version.
 */

import { eventually } from '../../../tools/cluster/eventually.ts';
import type { Cluster } from '../cluster.ts';
import type { Deployment } from '../deployment.ts';
import type { Step } from '../step.ts';

export const upgrade: Step = {
  name: 'upgrade',
  fromFormat: 1,
  effect: ({ released }) => ({ released: Math.max(0, released - 1) }),
  // The first node of a Raft cluster of 0.2.0 stored no index rows.
  explains: (deployment) =>
    releasedNext(deployment)
      .filter(({ servers }) => servers.length > 1 && deployment.shape.release?.format === 3)
      .map(({ name }) => new RegExp(`^${name}-.* the Merkle tree is being rebuilt .* the data is intact`)),
  async run(deployment, random) {
    const roll = async (cluster: Cluster): Promise<void> => {
      if (!cluster.software.isReleased) cluster.upgrades += 1;
      cluster.software = deployment.software;
      await cluster.restart([await cluster.restartStandbys()]);
      if (cluster.isRaft && cluster.everyServer.length > 1) await isConverted(cluster);
    };
    const released = releasedNext(deployment);
    if (released.length === 0) await deployment.onSome(random, roll);
    else await Promise.all(released.map(roll));
  },
};

/** Only a node that keeps the data itself reports a store. */
async function isConverted(cluster: Cluster): Promise<void> {
  await eventually(
    () => cluster.operate('GET', 'sys/storage/raft/autopilot/state'),
    ({ data }) => cluster.servers.every(({ node }) => data.servers[node.name]?.store?.state === 'complete'),
  );
  await eventually(
    () => cluster.operate('GET', 'sys/storage/raft/configuration'),
    ({ warnings }) => (warnings ?? []).length === 0,
  );
}

function releasedNext(deployment: Deployment): readonly Cluster[] {
  const released = deployment.running().filter(({ software }) => software.isReleased);
  const secondaries = released.filter((cluster) => cluster !== deployment.primary);
  return secondaries.length > 0 ? secondaries : released;
}
