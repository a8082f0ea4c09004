/** Mounts the Go test plugin as a secrets engine and an auth method, which all later steps keep. Readiness names each node without a binary. A step-down waits for a call. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Readiness } from '@holdfast/api/failover';
import { DR } from '../../../tools/cluster/builder.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import type { Deployment } from '../deployment.ts';
import type { Step } from '../step.ts';

export const plugins: Step = {
  name: 'plugins',
  async run(deployment, random) {
    const { primary, clients } = deployment;
    const { directory, binary } = deployment.plugins ?? assert.fail('the nodes have no plugin_directory');
    const server = random.pick(primary.servers);
    const name = clients.newName('plugin');
    const file = directory.add(binary, name);
    await server.must('PUT', `sys/plugins/catalog/secret/${name}`, file);
    await server.must('PUT', `sys/plugins/catalog/auth/${name}`, { ...file, args: ['-auth'] });

    rmSync(join(directory.path, name));
    await readinessNames(deployment, primary.servers.length + (deployment.secondary?.servers.length ?? 0));
    directory.add(binary, name);
    await readinessNames(deployment, 0);

    await server.must('POST', `sys/mounts/${name}`, { type: name });
    await server.must('POST', `sys/auth/${name}`, { type: name });
    for (const path of [
      `${name}/storage/keys/a`,
      `${name}/storage/local/a`,
      `auth/${name}/storage/users/ann`,
    ])
      await server.must('POST', path, { value: name });
    const { lease_id } = await server.must('GET', `${name}/creds/app`);

    const active = await primary.active();
    const stateOfCall = async () =>
      (await (await primary.active()).must('GET', `${name}/storage/slow`)).data.value;
    // The first poll may overtake the call.
    await active.must('POST', `${name}/storage/slow`, { value: 'not begun' });
    const slow = active.call('POST', `${name}/fault/slow`, {});
    await eventually(stateOfCall, (state) => state === 'begun');
    await primary.operate('PUT', 'sys/step-down');
    assert.equal((await slow).status, 204);
    await eventually(stateOfCall, (state) => state === 'finished');
    deployment.pluginMounts = [...deployment.pluginMounts, { name, lease_id }];
  },
};

/** Each plugin mount has its data and renews its lease. Logins work, also on the performance secondary, which lacks the local entry. */
export async function checkPlugins({ primary, performance, pluginMounts }: Deployment): Promise<void> {
  for (const { name, lease_id } of pluginMounts) {
    await (await primary.active()).must('PUT', 'sys/leases/renew', { lease_id });
    for (const cluster of performance ? [primary, performance] : [primary]) {
      const server = await cluster.active();
      assert.equal((await server.read(`${name}/storage/keys/a`)).value, name);
      const local = await server.insist('GET', `${name}/storage/local/a`);
      assert.equal(local.status, cluster === primary ? 200 : 404, `${server.label}: ${local.text}`);
      await server.logIn(`auth/${name}/login`, { name: 'ann', password: name });
    }
  }
}

export async function revokePluginLeases({ primary, pluginMounts }: Deployment): Promise<void> {
  for (const { name, lease_id } of pluginMounts) {
    const server = await primary.active();
    await server.must('GET', `${name}/storage/live/app`);
    await server.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
    assert.equal((await server.insist('GET', `${name}/storage/live/app`)).status, 404);
  }
}

async function readinessNames({ primary }: Deployment, nodes: number): Promise<void> {
  await eventually<Readiness>(
    async () => (await primary.operate('GET', `${DR}/readiness`)).data,
    ({ checks }) =>
      checks.filter(({ name, reason }) => name === 'plugins' && reason.includes('is missing')).length ===
      nodes,
  );
}
