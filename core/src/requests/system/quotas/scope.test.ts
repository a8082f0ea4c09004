/** Rate limits by namespace, role and entity, and what becomes of a quota when its target moves. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDevice } from '../../../model/audit/testing/device.ts';
import { appRole, inTurn } from '../../../testing/quota-logins.ts';
import { servedSite } from '../../../testing/served.ts';
import { type Site, Sites } from '../../../testing/sites.ts';
import { entriesOf, Team } from '../../../testing/teams.ts';

const LIMIT = 'sys/quotas/rate-limit';

async function teams(given?: { readonly sites: Sites; readonly site: Site }) {
  const sites = given?.sites ?? new Sites();
  const site = given?.site ?? (await sites.add('a'));
  const [root, team, child] = [
    new Team(site, ''),
    await Team.create(site, 'team'),
    await Team.create(site, 'team/child'),
  ];
  const set = async (owner: Team, path: string, body: Record<string, unknown>) => {
    await owner.write(path, body);
    await sites.env.clock.advance(1);
  };
  const limit = (owner: Team, name: string, path: string, rate: number, more = {}) =>
    set(owner, `${LIMIT}/${name}`, { path, rate, interval: '1h', ...more });
  return { sites, site, root, team, child, set, limit };
}

for (const where of ['the main thread', 'request workers']) {
  test(`every spelling of a namespace and a path has one count on ${where}`, async () => {
    const { root, team, limit } = await teams(where === 'request workers' ? await servedSite() : undefined);
    await team.put('x', 1);
    const spellings = [
      ...['team', '/team/', 'root/team', ' team // '].map(
        (header) => () => team.in(header).read('kv/data/x'),
      ),
      ...['', 'root'].map((header) => () => team.in(header).read('team/kv/data/x')),
    ];
    for (const [owner, path] of [
      [root, 'team/kv/data/x'],
      [team, 'kv/data/x'],
    ] as const) {
      await limit(owner, 'q', path, spellings.length);
      for (const status of [200, 429])
        for (const read of spellings) assert.equal((await read()).status, status);
      assert.equal((await root.read('kv/data/x')).status, 404);
      await owner.send('delete', `${LIMIT}/q`);
    }
  });
}

test('a name in another case, and another name of an endpoint, have the same limit', async () => {
  const { team, limit } = await teams();
  await limit(team, 'q', 'sys/policies/acl/admin', 1);
  assert.equal((await team.read('sys/policies/acl/admin')).status, 200);
  for (const path of ['sys/policies/acl/ADMIN', 'sys/policies/acl/admin//', 'sys/policy/Admin'])
    assert.equal((await team.read(path)).status, 429, path);
  assert.equal((await team.read('sys/policies/acl/default')).status, 200);
});

test("a request that goes to its token's namespace is limited there, and where it was sent", async () => {
  const { root, team, child, limit } = await teams();
  const wrapped = (await team.send('read', 'sys/mounts', {}, 60_000)).text('wrap_info.token');
  await limit(root, 'team', 'team', 2);
  assert.equal(await inTurn(3, () => team.in('').read('auth/token/lookup-self')), '200 200 429');
  assert.equal((await root.with(wrapped).send('update', 'sys/wrapping/unwrap')).status, 429);
  await limit(root, 'tokens', 'auth/token', 1);
  assert.equal(await inTurn(2, () => child.in('').read('auth/token/lookup-self')), '200 429');
});

test("a tenant's limit lifts none above it, and only an inheritable one reaches a child", async () => {
  const { root, team, child, limit } = await teams();
  await limit(team, 'mine', 'kv', 1000);
  await limit(root, 'q', 'team', 1);
  assert.equal(await inTurn(2, () => team.read('kv/config')), '200 429');
  assert.equal(await inTurn(2, () => child.read('kv/config')), '200 200');
  await limit(root, 'q', 'team', 2, { inheritable: true });
  assert.equal(await inTurn(1, () => team.read('kv/config')), '200');
  assert.equal(await inTurn(2, () => child.read('kv/config')), '200 429');
  await root.send('delete', `${LIMIT}/q`);
  await limit(root, 'all', '', 1000);
  await limit(team, 'all', '', 1);
  assert.equal(await inTurn(2, () => child.read('kv/config')), '200 429');
});

test('relative exempt paths hold in every namespace, and absolute ones in one', async () => {
  const { root, team, child, set, limit } = await teams();
  const exempt = { rate_limit_exempt_paths: 'sys/mounts', absolute_rate_limit_exempt_paths: 'team/kv/' };
  await set(root, 'sys/quotas/config', exempt);
  await limit(root, 'all', '', 1);
  assert.equal(await inTurn(2, () => child.read('kv/config')), '200 429');
  assert.equal((await team.read('kv/config')).status, 200);
  assert.equal((await child.in('').read('team/child/sys/mounts')).status, 200);
});

test('a limit for a role counts only its logins, and a limit by entity each entity', async () => {
  const { root, team, limit } = await teams();
  const [web, ci] = [await appRole(team, 'web'), await appRole(team, 'ci')];
  const logIn = (body: Record<string, unknown>) => team.send('update', 'auth/approle/login', body);
  const callers = [await logIn(web), await logIn(web), await logIn(ci)].map((one) =>
    team.with(one.text('auth.client_token')),
  );
  await limit(root, 'web', 'team/auth/approle', 2, { role: 'WEB' });
  assert.equal(await inTurn(3, () => logIn({ ...web, secret_id: 'wrong' })), '400 400 429');
  assert.equal(await inTurn(3, () => logIn(ci)), '200 200 200');
  assert.equal((await logIn({ role_id: {} })).status, 400);
  await limit(team, 'who', 'auth/token', 1, { group_by: 'entity_then_none', secondary_rate: 2 });
  const statuses = [];
  for (const one of [...callers, team, root.in('team'), team])
    statuses.push((await one.read('auth/token/lookup-self')).status);
  assert.deepEqual(statuses, [200, 429, 200, 200, 200, 429]);
});

test('quotas follow a mount into another namespace, and are deleted with a namespace', async () => {
  const { sites, site, root, team, limit } = await teams();
  await limit(root, 'q', 'team/kv/config', 1);
  await team.write('sys/quotas/lease-count/own', { path: 'kv', max_leases: 1 });
  await team.write('sys/remount', { from: 'kv', to: 'child/moved' });
  await sites.env.clock.advance(1);
  assert.equal((await team.read('sys/quotas/lease-count/own')).at('data.path'), 'child/moved/');
  assert.equal(await inTurn(2, () => team.read('child/moved/config')), '200 429');
  await root.write('sys/remount', { from: 'team/child/moved', to: 'back' });
  assert.equal((await root.read(`${LIMIT}/q`)).at('data.path'), 'back/config');
  assert.equal((await team.read('sys/quotas/lease-count/own')).status, 404);
  await limit(root, 'q', 'team/child', 100);
  await limit(team, 'q', 'child/kv', 100);
  await limit(root.in('team/child'), 'q', '', 100);
  await team.send('delete', 'sys/namespaces/child');
  await sites.until(
    'no quota is left',
    async () => ![...(await entriesOf(site)).keys()].some((key) => key.includes('/quotas/')),
  );
});

test('a namespace that has used up its quotas takes none from another', async () => {
  const { root, team, child } = await teams();
  const add = (owner: Team, n: number) =>
    owner.send('update', `${LIMIT}/q${n}`, { path: `cubbyhole/${n}`, rate: 1 });
  for (let n = 0; n < 100; n++) await add(team, n);
  assert.equal((await add(team, 100)).text('errors'), 'the limit of 100 rate limit quotas is reached');
  for (const owner of [root, child]) assert.equal((await add(owner, 100)).status, 204);
});

for (const where of ['the main thread', 'request workers']) {
  test(`a refused request is audited in its namespace on ${where}`, async () => {
    const { sites, root, team, set, limit } = await teams(
      where === 'request workers' ? await servedSite() : undefined,
    );
    const lines: string[] = [];
    sites.openAuditDevice = async () => testDevice(async (line) => void lines.push(line));
    await set(root, 'sys/audit/file', { type: 'file', options: { file_path: '/audit' } });
    await set(root, 'sys/quotas/config', { enable_rate_limit_audit_logging: true });
    await limit(root, 'kv', 'team/kv', 1);
    await team.read('kv/data/x');
    for (const [header, path] of [
      ['team', 'kv/data/x'],
      ['', 'team/kv/data/x'],
    ] as const) {
      assert.equal((await team.in(header).read(path)).status, 429);
      const { request } = JSON.parse(lines.at(-1) ?? '');
      assert.deepEqual([request.namespace.path, request.path], ['team/', 'kv/data/x']);
    }
  });
}

test('a write that omits the path of a quota never widens it unnoticed', async () => {
  const { root, limit } = await teams();
  const leases = 'sys/quotas/lease-count/team';
  await root.write(leases, { path: 'team', max_leases: 5 });
  assert.match((await root.send('update', leases, { max_leases: 6 })).text('errors'), /repeat path="team\/"/);
  assert.equal((await root.read(leases)).at('data.path'), 'team/');
  await root.write(leases, { path: '', max_leases: 600 });
  assert.equal((await root.write(leases, { max_leases: 700 })).status, 204);
  await limit(root, 'team', 'team', 5);
  assert.match(
    (await root.write(`${LIMIT}/team`, { rate: 600 })).text('warnings'),
    /no longer limited to path="team\/"/,
  );
});
