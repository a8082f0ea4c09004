/** Deletes a secret and disables a mount, and recovers both with the commands of the runbook. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { Step } from '../step.ts';
import { scheduleBackups } from './backup.ts';

export const recover: Step = {
  name: 'recover',
  async run(deployment, random) {
    const { primary, clients } = deployment;
    const server = random.pick(primary.servers);
    const write = async (mount: string) => {
      const name = clients.newName('recovered');
      await server.must('POST', `${mount}/data/${name}`, { data: { value: name } });
      clients.model.wrote({ kind: 'secret', mount, name }, name);
      return name;
    };
    // A recovered mount has a new UUID. After a restore, an older mount would be in the way of its put-back.
    const mount = clients.newName('payments');
    await server.must('POST', `sys/mounts/${mount}`, { type: 'kv-v2' });
    await write(mount);
    await scheduleBackups(deployment, server);
    await server.command('operator', 'dr', 'backup', 'run', 'nightly');
    // No backup has these yet.
    await write(mount);
    const name = await write('secret');
    const second = Math.ceil(Date.now() / 1000) * 1000;
    await pause(second + 1000 - Date.now());
    await server.must('DELETE', `sys/mounts/${mount}`);
    await server.must('DELETE', `secret/metadata/${name}`);
    await write('secret');
    await deployment.inSync();

    const time = `-time=${new Date(second).toISOString().slice(11, 19)}Z`;
    const listed = await server.command('operator', 'dr', 'backup', 'changes', time, '-created=false');
    for (const path of [`${mount}/`, `secret/data/${name}`])
      assert.match(listed, new RegExp(`^${path} .* deleted `, 'm'));
    await server.command('recover', '-yes', ...(random.chance(0.5) ? [time] : []), `${mount}/`);
    await server.command('recover', time, `secret/${name}`);

    const secrets = clients.model
      .all()
      .filter((one) => one.kind === 'secret' && (one.mount === mount || one.name === name));
    await clients.verify(server, secrets);
    await deployment.inSync();
    await deployment.verifyPerformance(secrets);
  },
};
