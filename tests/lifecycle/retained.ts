/** Local mounts of the performance secondary in namespaces that a restore or a failover may lose, and `put-back` may bring back. */
import assert from 'node:assert/strict';
import { PERFORMANCE } from '../../tools/cluster/builder.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import type { Deployment } from './deployment.ts';

/** Each one serves while the primary has its namespace, and is listed as retained otherwise. Adds one for the next step. */
export async function checkRetained({
  shape,
  primary,
  performance,
  clients,
  localTenants,
}: Deployment): Promise<void> {
  if (performance === undefined || !shape.namespaces) return;
  const { keys } = (await primary.operate('GET', 'sys/namespaces?list=true')).data;
  const lost = localTenants.filter((name) => !keys.includes(`${name}/`));
  for (const name of localTenants.filter((one) => !lost.includes(one)))
    assert.equal((await performance.operate('GET', `${name}/here/secret`)).data.value, name);
  const retainedTenants = async () => {
    const { data } = await performance.operate('GET', `${PERFORMANCE}/retained`);
    const retained: readonly { path: string }[] = data.retained;
    return localTenants.filter((name) => retained.some(({ path }) => path === `${name}/here/`));
  };
  await eventually(retainedTenants, (names) => `${names}` === `${lost}`);
  const name = clients.newName('tenant');
  await performance.operate('POST', `sys/namespaces/${name}`, {});
  await performance.operate('POST', `${name}/sys/mounts/here`, { type: 'kv', local: true });
  await performance.operate('POST', `${name}/here/secret`, { value: name });
  localTenants.push(name);
}
