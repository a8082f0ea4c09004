/** Requests on a listener with `chroot_namespace`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import type { Json } from '../../../model/logical/request.ts';
import { Regions } from '../../../testing/regions.ts';
import { PERFORMANCE, type Site, Sites } from '../../../testing/sites.ts';
import { Team } from '../../../testing/teams.ts';

const inRed =
  (site: Site, token = site.keys.root, namespace = '') =>
  (operation: OperationName, path: string, body: Json = {}) =>
    site.send(operation, path, body, token, undefined, { 'x-vault-namespace': namespace }, 'red/');

test('header and path count from the chroot, and no token, lease or wrapping leads out of it', async () => {
  const site = await new Sites().add('a');
  await site.write('sys/mounts/kv', { type: 'kv-v2' });
  const root = new Team(site, '');
  await root.put('a', 'root');
  const send = inRed(site);
  assert.match((await send('read', 'kv/data/a')).text('errors'), /namespace not found: "red\/"/);
  assert.equal((await send('read', 'sys/mounts')).status, 404);
  const [red, blue] = [await Team.create(site, 'red'), await Team.create(site, 'blue')];
  for (const team of [red, blue, await Team.create(site, 'red/app')]) await team.put('a', team.namespace);
  const expected = {
    '': 'red',
    root: 'red',
    app: 'red/app',
    red: undefined,
    blue: undefined,
    '../blue': undefined,
  };
  for (const [header, value] of Object.entries(expected))
    assert.equal(
      (await inRed(site, root.token, header)('read', 'kv/data/a')).at('data.data.v'),
      value,
      header,
    );
  assert.equal((await send('read', 'app/kv/data/a')).at('data.data.v'), 'red/app');

  const self = async ({ token }: Team) => (await inRed(site, token)('read', 'auth/token/lookup-self')).status;
  assert.deepEqual([await self(root), await self(red), await self(blue)], [200, 200, 403]);
  for (const team of [root, blue]) {
    const token = (await team.write('auth/token/create', { ttl: '1h' })).text('auth.client_token');
    assert.equal((await send('update', 'auth/token/lookup', { token })).status, 403);
    await send('update', 'auth/token/revoke', { token });
    const lease_id = `auth/token/create/${await team.keys('sys/leases/lookup/auth/token/create')}`;
    assert.equal((await send('update', 'sys/leases/lookup', { lease_id })).status, 400);
    await send('update', 'sys/leases/revoke', { lease_id });
    await team.write('sys/leases/lookup', { lease_id });
    const wrapped = (await team.send('read', 'kv/data/a', {}, 60_000)).text('wrap_info.token');
    for (const path of ['sys/wrapping/lookup', 'sys/wrapping/rewrap', 'sys/wrapping/unwrap']) {
      assert.ok((await send('update', path, { token: wrapped })).status >= 400, path);
    }
    assert.equal((await inRed(site, wrapped)('update', 'sys/wrapping/unwrap')).status, 400);
    await team.write('sys/wrapping/unwrap', { token: wrapped });
  }
});

test('no endpoint of the cluster answers, on an active node, a sealed one or a DR secondary', async () => {
  const { sites, a, b } = await Sites.pair();
  await Team.create(a, 'red');
  const check = async (site: Site) => {
    const send = inRed(site, a.keys.root);
    for (const { endpoint } of a.vault.core.routes) {
      if (endpoint.backend !== 'sys' || endpoint.inNamespaces) continue;
      const path = `sys/${endpoint.path.replace(/\{.*?\}/g, 'x')}`;
      for (const operation of Object.keys(endpoint.operations) as OperationName[])
        assert.match(
          (await send(operation, path)).text('errors'),
          /only available in root|is sealed|DR secondary mode/,
          path,
        );
    }
    assert.equal((await send('read', 'sys/seal-status')).at('chroot_namespace'), 'red/');
  };
  await check(a);
  await check(b);
  await sites.settle(a.write('sys/seal'));
  await check(a);
});

test('a performance secondary forwards into the chroot, and serves nothing once a filter withholds it', async () => {
  const { regions, a, b } = await Regions.joined((primary) => Team.create(primary, 'red'));
  const put = () => regions.settle(inRed(b)('update', 'kv/data/a', { data: { v: 1 } }));
  await put();
  await a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: 'red/' });
  await regions.inStep(a, b);
  assert.equal((await put()).status, 404);
  assert.deepEqual([await new Team(a, 'red').got('a'), await new Team(a, '').got('a')], [1, undefined]);
});
