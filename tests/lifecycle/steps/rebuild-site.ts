/** The site that is not the primary loses all its disks, and `deploy up -rebuild` makes it the DR secondary again. */
import assert from 'node:assert/strict';
import type { Step } from '../step.ts';

export const rebuildSite: Step = {
  name: 'rebuild-site',
  obstacle: (_, { production }) => !production && 'the clusters have no description',
  effect: () => ({ hasSecondary: true, stranded: 'none' }),
  async run(deployment) {
    const { other, production = assert.fail() } = deployment;
    // After a failover, it is down already.
    await other.stop(
      'SIGKILL',
      other.servers.filter(({ node }) => node.running),
    );
    for (const server of other.servers) await server.wipe();
    await Promise.all(other.servers.map((server) => other.start(server)));
    await production.deploy('up', '-rebuild');
    other.drToken = deployment.batchToken;
  },
};
