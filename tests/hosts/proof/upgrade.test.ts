/** A deployment that the last release has generated and brought up gets this tree's program and files, one host at a time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { install } from '../../../tools/cluster/production/install.ts';
import { systemdNode, unpacked } from '../../../tools/cluster/production/systemd.ts';
import { buildOf } from '../../chaos/other-build.ts';
import { World } from '../../chaos/world.ts';
import { LAST_RELEASE } from '../../release/corrections.ts';
import { smallAuditDisk } from '../faults.ts';
import { HostedPair } from '../hosted-pair.ts';
import { backUp, loseBothSites } from '../losses.ts';
import { rotateLogs } from '../routine.ts';

test('a deployment of the last release is upgraded under writes', async (t) => {
  const world = new World(1);
  const released = install(buildOf(world, LAST_RELEASE).root);
  const pair = await HostedPair.start(t, () => unpacked(released), released);
  t.after(() => world.end());
  const { deployment } = pair;
  const beforeUpgrade = await backUp(pair);
  await pair.steps(t, {
    async 'the hosts are upgraded, the DR secondary first'() {
      deployment.program = install();
      await deployment.deploy('generate');
      for (const server of pair.servers.toReversed()) {
        const node = systemdNode(server.node);
        await node.install(unpacked(deployment.program));
        await deployment.ship(server);
        await node.machine.run('systemctl restart holdfast');
        await pair.isProtected();
      }
      const { status, stdout } = await pair.doctor();
      assert.equal(status, 0, stdout);
    },
    'logrotate runs under writes': () => rotateLogs(pair),
    'nothing has crashed or fired an alert': () => pair.assertUneventful(),
    'the audit log has its limit': () => smallAuditDisk(pair),
    'both sites are rebuilt from a backup of the last release': () => loseBothSites(pair, beforeUpgrade),
  });
});
