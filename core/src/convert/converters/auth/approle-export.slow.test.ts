import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { getRole, putRole } from '../../../backends/auth/approle/role.ts';
import { toBase64 } from '../../../base/bytes.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { Converted } from '../../../testing/convert/converted.ts';
import { emptyCluster, roundTrip } from '../../../testing/convert/exported.ts';

const ROLE = 'auth/approle/role/web';

/** Creates a cluster with an AppRole mount and the role `web`. */
async function approle(t: TestContext, role: object = {}, mount: object = {}) {
  const cluster = await emptyCluster(t);
  await cluster.call('update', 'sys/auth/approle', { type: 'approle', ...mount });
  await cluster.call('update', ROLE, { role_id: 'id', ...role });
  async function add(secret_id: string, fields: object = {}): Promise<void> {
    assert.equal(
      (await cluster.call('update', `${ROLE}/custom-secret-id`, { secret_id, ...fields })).status,
      200,
    );
  }
  return { cluster, add };
}

async function login({ call }: Converted, secret_id: string): Promise<number> {
  return (await call('update', 'auth/approle/login', { role_id: 'id', secret_id })).status;
}

for (const [where, role, mount] of [
  ['a role', {}, {}],
  ['a role with local secret IDs', { local_secret_ids: true }, {}],
  ['such a role in a local mount', { local_secret_ids: true }, { local: true }],
] as const) {
  test(`only the live secret IDs of ${where} are exported, with the uses that are left`, async (t) => {
    const { cluster, add } = await approle(t, role, mount);
    await add('counted', { num_uses: 2 });
    await add('spent', { num_uses: 1 });
    await add('destroyed');
    await add('expired', { ttl: 1 });
    for (const used of ['counted', 'spent']) await login(cluster, used);
    await cluster.call('update', `${ROLE}/secret-id/destroy`, { secret_id: 'destroyed' });
    await cluster.env.clock.advance(2000);
    const { back, losses, target } = await roundTrip(t, cluster);
    assert.deepEqual(losses, []);
    assert.equal([...target.scan('auth/')].filter(({ key }) => key.includes('/secret_id')).length, 1);
    for (const status of [200, 400]) assert.equal(await login(back, 'counted'), status);
  });
}

test('the secret IDs of a deleted role do not return with its successor', async (t) => {
  const { cluster, add } = await approle(t);
  await add('former');
  await cluster.call('delete', ROLE);
  await cluster.call('update', ROLE, { role_id: 'id' });
  const { target } = await roundTrip(t, cluster);
  assert.deepEqual(
    [...target.scan('auth/')].filter(({ key }) => key.includes('/secret_id')),
    [],
  );
});

test('a role with a binary key is exported without its secret IDs, and these are reported', async (t) => {
  const { cluster, add } = await approle(t);
  const uuid = String((await cluster.call('read', 'sys/auth/approle')).at('data.uuid'));
  await cluster.site.vault.core.store.transact(async (tx) => {
    const view = viewOf(tx, mountPrefix({ table: 'auth', local: false, uuid }));
    const role = (await getRole(view, 'web')) ?? assert.fail();
    await putRole(view, cluster.env, { ...role, key: toBase64(new Uint8Array(32).fill(0xff)) }, role);
  });
  assert.deepEqual((await roundTrip(t, cluster)).losses, []);
  await add('lost');
  const { back, losses, logins } = await roundTrip(t, cluster);
  assert.match(losses.join(), /role\/web\/secret-id: .*generate new ones/);
  assert.match(logins.join(), /role\/web: its clients need a new secret ID/);
  assert.equal(await login(back, 'lost'), 400);
  assert.equal((await back.call('read', `${ROLE}/role-id`)).at('data.role_id'), 'id');
});
