/** Through any node, `operator dr doctor` finds every node of the DR pair, and no failure. It names a node that is down. */
import assert from 'node:assert/strict';
import type { DeploymentReport } from '@holdfast/api/doctor/report';
import { eventually } from '../../../tools/cluster/eventually.ts';
import type { Server } from '../server.ts';
import type { Step } from '../step.ts';

export const doctor: Step = {
  name: 'doctor',
  obstacle: ({ hasSecondary }) => !hasSecondary && 'there is no DR secondary',
  async run({ primary, other, batchToken }, random) {
    const examine = async (server: Server): Promise<DeploymentReport> => {
      const { stdout, stderr } = await server.cli(['operator', 'dr', 'doctor', '-format=json'], {
        token: batchToken,
      });
      assert.ok(stdout !== '', `${server.label}: ${stderr}`);
      return JSON.parse(stdout).data.deployment;
    };
    const servers = [...primary.servers, ...other.servers];
    const entry = random.pick(servers);
    // The doctor reports what the last heartbeats and checks have found.
    await eventually(
      () => examine(entry),
      ({ nodes, findings }) =>
        nodes.length === servers.length && findings.every(({ state }) => state !== 'stop'),
    );
    if (!other.isRaft || other.servers.length < 3) return;

    const active = await other.active();
    const absent = random.pick(other.servers.filter((server) => server !== active));
    await other.stop(undefined, [absent]);
    await eventually(
      async () => examine(await primary.active()),
      ({ findings }) =>
        JSON.stringify(findings.filter(({ name }) => name === 'nodes')).includes(absent.node.host),
    );
    await other.resume([absent]);
  },
};
