/**
 * Rehearses a restore on a spare server beside the serving deployment, as docs/copies.md describes. The copy is fenced, detached and
 * used. It cannot replace the primary, and the checks after the step show that it has left the deployment alone.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { BackupStatus } from '@holdfast/api/backup';
import { DR } from '../../../tools/cluster/builder.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { ClusterNode } from '../../../tools/cluster/node.ts';
import { Cluster } from '../cluster.ts';
import type { Deployment } from '../deployment.ts';
import { Server } from '../server.ts';
import type { Step } from '../step.ts';

export const rehearse: Step = {
  name: 'rehearse',
  obstacle: (_, { production }) => production === true && 'the description has no spare host',
  async run(deployment, random) {
    const { primary, clients } = deployment;
    const file = join(deployment.folder, clients.newName('snapshot'));
    await random.pick(primary.servers).command('operator', 'raft', 'snapshot', 'save', file);
    const spare = await startSpare(deployment);
    const [copy = assert.fail()] = spare.servers;
    await copy.command('operator', 'raft', 'snapshot', 'restore', '-force', file);
    spare.use(primary.keys, primary.token, primary.threshold);
    await spare.unseal(copy);
    await eventually(
      () => copy.drStatus(),
      ({ fenced }) => Boolean(fenced),
    );
    await copy.command('write', `${DR}/primary/disable`, 'force=true');
    await eventually(
      () => copy.call('GET', 'sys/health'),
      ({ status, json }) => status === 200 && json.copy === 'cluster',
    );
    await copy.must('POST', 'sys/mounts/rehearsal', { type: 'kv', local: true });
    const { status, stderr } = await copy.cli(['operator', 'dr', 'replace-original']);
    assert.ok(status !== 0 && stderr.includes('the original still runs'), `replace-original: ${stderr}`);
    const { backups }: BackupStatus = await copy.read(`${DR}/backup/status`);
    for (const { name } of backups)
      assert.match((await copy.cli(['operator', 'dr', 'backup', 'run', name])).stderr, /is a copy/);
    await spare.stop();
    await copy.wipe();
  },
};

async function startSpare({ world, folder, clients, primary, software }: Deployment): Promise<Cluster> {
  const spare = new Cluster({
    name: clients.newName('spare'),
    isRaft: false,
    seal: primary.seal,
    software,
    stanzas: '',
    async create(name) {
      const node = await ClusterNode.create({ name, folder: join(folder, name), storage: 'file', ui: false });
      world.after(() => node.retire());
      return new Server(node);
    },
  });
  await spare.bootstrap();
  return spare;
}
