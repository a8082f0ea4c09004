/** Disables a mount under writes, deletes secrets and a group, and recovers them with the commands of the runbook. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { whileWriting } from '../../acceptance/writers.ts';
import type { Holding } from '../model.ts';
import type { Step } from '../step.ts';
import { scheduleBackups } from './backup.ts';

export const recover: Step = {
  name: 'recover',
  async run(deployment, random) {
    const { primary, clients } = deployment;
    const server = random.pick(primary.servers);
    const written: Holding[] = [];
    const acknowledged = (secret: Holding, value = secret.name) => {
      clients.model.wrote(secret, value);
      written.push(secret);
    };
    const write = async (mount: string, name = clients.newName('recovered')) => {
      const secret: Holding = { kind: 'secret', mount, name };
      await server.must('POST', `${mount}/data/${name}`, { data: { value: name } });
      acknowledged(secret);
      return secret;
    };
    // A recovered mount has a new UUID. After a restore, an older mount would be in the way of its put-back.
    const mount = clients.newName('payments');
    await server.must('POST', `sys/mounts/${mount}`, { type: 'kv-v2' });
    await write(mount);
    await scheduleBackups(deployment, server);
    await server.command('operator', 'dr', 'backup', 'run', 'main');
    // No backup has these yet.
    await write(mount);
    const { name } = await write('secret');
    const folder = clients.newName('folder');
    await write('secret', `${folder}/deleted`);
    const rotated = await write('secret', `${folder}/rotated`);
    const group = `identity/group/name/${clients.newName('group')}`;
    const { id } = (await server.must('POST', group, { policies: ['payments'] })).data;
    const second = Math.ceil(Date.now() / 1000) * 1000;
    await pause(second + 1000 - Date.now());
    const writers = { nodes: primary.servers, token: server.rootToken, mount };
    for (const last of await whileWriting(writers, () => server.must('DELETE', `sys/mounts/${mount}`)))
      acknowledged({ kind: 'secret', mount, name: last });
    for (const path of [`secret/metadata/${name}`, `secret/metadata/${folder}/deleted`, group])
      await server.must('DELETE', path);
    await server.must('POST', `secret/data/${rotated.name}`, { data: { value: 'rotated' } });
    acknowledged(rotated, 'rotated');
    await deployment.settle();

    const time = `-time=${new Date(second).toISOString().slice(11, 19)}Z`;
    const listed = await server.command('operator', 'dr', 'backup', 'changes', time, '-created=false');
    for (const path of [`${mount}/`, `secret/data/${name}`])
      assert.match(listed, new RegExp(`^${path} .* deleted `, 'm'));
    const [{ existed_at }] = (await server.must('GET', 'sys/recovery/deleted')).data.deleted;
    await server.command(
      'recover',
      '-yes',
      ...(random.chance(0.5) ? [`-time=${existed_at}`] : []),
      `${mount}/`,
    );
    await server.command('recover', time, `secret/${name}`);
    await server.command('recover', time, '-yes', `secret/${folder}/`);
    await server.command('recover', time, group);

    assert.partialDeepStrictEqual((await server.must('GET', group)).data, { id, policies: ['payments'] });
    assert.match(await server.command('kv', 'scan', `secret/${folder}`), /^deleted\nrotated$/m);
    await clients.verify(server, written);
    await deployment.settle();
    await deployment.verifyPerformance(written);
  },
};
