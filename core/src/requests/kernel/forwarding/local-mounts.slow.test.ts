/** A local auth mount has the same features on a performance secondary as on the primary. The tests share one pair. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { passcodeOf } from '../../../backends/engines/identity/mfa/testing/passcode.ts';
import { constraintNames, ENFORCEMENT, hasToken, requestIdOf, TOTP } from '../../../testing/backends/mfa.ts';
import { waitingRestrictions } from '../../../testing/put-back.ts';
import { Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';

const { regions, a, b, clock } = await Regions.joined((primary) => primary.write('sys/namespaces/red'));

const send = (site: Site, ...request: Parameters<Site['send']>) => regions.settle(site.send(...request));
const write = (site: Site, ...request: Parameters<Site['write']>) => regions.settle(site.write(...request));
const logIn = (site: Site, mount: string, role_id = 'ann') =>
  site.send('update', `${mount}/login`, { role_id }, '');
const entityOf = async (...login: Parameters<typeof logIn>) =>
  (await regions.settle(logIn(...login))).text('auth.entity_id');
const entityCount = async () =>
  Object.keys((await send(a, 'list', 'identity/entity/id')).at('data.key_info') ?? {}).length;

/** Returns the accessor. */
async function enable(site: Site, mount: string, users = ['ann', 'bob']): Promise<string> {
  const path = mount.replace('auth/', 'sys/auth/');
  await site.write(path, { type: 'approle', local: true });
  for (const role_id of users)
    await site.write(`${mount}/role/${role_id}`, {
      role_id,
      bind_secret_id: false,
      token_bound_cidrs: '127.0.0.0/8',
    });
  return (await site.read(path)).text('data.accessor');
}

/** Returns how many of three logins are admitted. */
async function admitted(site: Site, mount: string): Promise<number> {
  const statuses: number[] = [];
  for (let i = 0; i < 3; i++) statuses.push((await regions.settle(logIn(site, mount))).status);
  assert.deepEqual(
    statuses.filter((status) => status !== 200 && status !== 429),
    [],
  );
  return statuses.filter((status) => status === 200).length;
}

const LIMITS = {
  'rate-limit': (rate: number) => ({ rate, interval: '1h' }),
  'lease-count': (max_leases: number) => ({ max_leases }),
};

test('MFA is enforced by accessor and by type, and holds on to its method', async () => {
  const accessor = await enable(b, 'auth/mfa');
  const method_id = (await write(b, TOTP, { issuer: 'Acme', qr_size: 0 })).text('data.method_id');
  const entity_id = await entityOf(b, 'auth/mfa');
  const url = (await write(b, `${TOTP}/admin-generate`, { method_id, entity_id })).text('data.url');
  const targets = { auth_method_accessors: accessor, auth_method_types: 'approle' };
  for (const [field, value] of Object.entries(targets)) {
    const enforce = async (site: Site, target: string) =>
      (await send(site, 'update', `${ENFORCEMENT}/${field}`, { mfa_method_ids: method_id, [field]: target }))
        .status;
    assert.deepEqual(
      [await enforce(b, 'typo'), await enforce(b, value), await enforce(a, value)],
      [400, 204, 204],
    );
  }
  const held = await logIn(b, 'auth/mfa');
  assert.deepEqual(constraintNames(held), Object.keys(targets));
  const mfa_payload = { [method_id]: [passcodeOf(url, clock.now())] };
  assert.ok(hasToken(await write(b, 'sys/mfa/validate', { mfa_request_id: requestIdOf(held), mfa_payload })));
  assert.equal((await a.send('delete', `${TOTP}/${method_id}`)).status, 400);
  for (const name of Object.keys(targets)) await send(b, 'delete', `${ENFORCEMENT}/${name}`);
});

for (const [type, limit] of Object.entries(LIMITS)) {
  for (const ns of ['', 'red/']) {
    test(`a ${type} quota of "${ns}" limits only its own cluster's mount, and is moved and deleted with it`, async () => {
      const [path, quota] = [`auth/${type}`, `${ns}sys/quotas/${type}/q`];
      for (const site of [a, b]) await enable(site, ns + path);
      await b.write(quota, { path, ...limit(2) });
      assert.deepEqual([await admitted(b, ns + path), (await a.read(quota)).status], [2, 404]);
      assert.deepEqual((await b.send('list', quota.slice(0, -1))).at('data.keys'), ['q']);
      assert.match(
        (await b.send('update', quota, { path: '', ...limit(9) })).text('errors'),
        /delete it before/,
      );
      await a.write(quota, { path, ...limit(1) });
      await regions.inStep(a, b);
      await write(b, `${ns}sys/remount`, { from: path, to: `${path}2` });
      assert.deepEqual([await admitted(a, ns + path), await admitted(b, `${ns}${path}2`)], [1, 2]);
      await send(b, 'delete', `${ns}sys/${path}2`);
      assert.match((await b.read(quota)).text('warnings'), /another cluster/);
      await clock.advance(1000);
      await enable(b, ns + path);
      assert.equal(await admitted(b, ns + path), 3);
    });
  }
}

test('each user gets one entity, however many first logins run at once or fail', async () => {
  const users = Array.from({ length: 12 }, (_, i) => `user${i}`);
  await enable(b, 'auth/rush', [...users, 'ann']);
  const before = await entityCount();
  const answers = await regions.settle(
    Promise.all(users.flatMap((user) => Array.from({ length: 6 }, () => logIn(b, 'auth/rush', user)))),
  );
  assert.ok(answers.every(hasToken));
  assert.equal(new Set(answers.map((answer) => answer.text('auth.entity_id'))).size, users.length);
  await b.write('sys/quotas/lease-count/full', { path: 'auth/rush', max_leases: 1 });
  assert.equal(await admitted(b, 'auth/rush'), 0);
  await b.send('delete', 'sys/quotas/lease-count/full');
  assert.equal(await admitted(b, 'auth/rush'), 3);
  assert.equal(await entityCount(), before + users.length + 1);
});

for (const site of [a, b]) {
  test(`on ${site.name} a merge keeps one alias of a local mount, which the operator chooses`, async () => {
    const alias_mount_accessor = await enable(site, 'auth/merge');
    const [ann, bob] = [await entityOf(site, 'auth/merge'), await entityOf(site, 'auth/merge', 'bob')];
    const lookUp = (alias_name: string) =>
      site.write('identity/lookup/entity', { alias_name, alias_mount_accessor });
    const merge = { from_entity_ids: bob, to_entity_id: ann };
    assert.match(
      (await send(site, 'update', 'identity/entity/merge', merge)).text('errors'),
      /same mount accessor/,
    );
    const kept = (await lookUp('bob')).text('data.aliases.0.id');
    await write(site, 'identity/entity/merge', { ...merge, conflicting_alias_ids_to_keep: kept });
    assert.deepEqual(
      (await lookUp('bob')).rows('data.aliases', 'id', 'canonical_id', 'merged_from_canonical_ids'),
      [`${kept} ${ann} ${bob}`],
    );
    assert.equal((await lookUp('ann')).status, 204);
    assert.ok(![ann, bob, 'undefined'].includes(await entityOf(site, 'auth/merge')));
    assert.equal(await entityOf(site, 'auth/merge', 'bob'), ann);
  });

  test(`on ${site.name} a user of a local mount is locked out and unlocked`, async () => {
    const accessor = await enable(site, 'auth/lock');
    await site.write('sys/auth/lock/tune', { user_lockout_config: { lockout_threshold: '1' } });
    await site.write('auth/lock/role/ann', { bind_secret_id: true });
    const right = (await site.write('auth/lock/role/ann/secret-id')).text('data.secret_id');
    const status = async (secret_id: string) =>
      (await send(site, 'update', 'auth/lock/login', { role_id: 'ann', secret_id }, '')).status;
    assert.deepEqual([await status('wrong'), await status(right)], [400, 403]);
    await site.write(`sys/locked-users/${accessor}/unlock/ann`);
    assert.equal(await status(right), 200);
  });
}

test('a former primary keeps the quotas of its local mounts, and the aliases of entities that the promotion lost', async () => {
  await enable(a, 'auth/home');
  await a.write('sys/quotas/rate-limit/home', { path: 'auth/home', role: 'ann', ...LIMITS['rate-limit'](1) });
  await regions.inStep(a, b);
  regions.network.cut(a.address, b.address);
  const bob = await entityOf(a, 'auth/home', 'bob');
  await write(b, `${PERFORMANCE}/secondary/promote`, { force: true });
  await write(a, `${PERFORMANCE}/primary/demote`);
  regions.network.heal(a.address, b.address);
  await regions.follow(b, a);
  assert.equal((await a.read(`identity/entity/id/${bob}`)).status, 404);
  await clock.advance(61_000);
  const set = (await send(b, 'read', `${PERFORMANCE}/put-back`)).text('data.sets.0.id');
  await write(b, `${PERFORMANCE}/put-back/${set}`, { all: true });
  await regions.inStep(b, a);
  assert.equal(await entityOf(a, 'auth/home', 'bob'), bob);
  await write(a, 'sys/remount', { from: 'auth/home', to: 'auth/moved' });
  assert.equal(await admitted(a, 'auth/moved'), 1);
});

test('a local quota that a DR failover has lost is listed as a restriction, and is put back', async () => {
  const c = await regions.add('c');
  await enable(a, 'auth/dr');
  await write(a, `${DR}/primary/enable`);
  await regions.enable(a, c);
  await regions.part(a, c);
  await a.write('sys/quotas/lease-count/dr', { path: 'auth/dr', max_leases: 1 });
  await regions.settle(c.operate('promote'));
  await regions.rejoin(c, a);
  assert.deepEqual(await waitingRestrictions(c), ['sys/quotas/lease-count/dr']);
  await write(c, `${DR}/put-back/${(await c.read(`${DR}/put-back`)).text('data.sets.0.id')}`, { all: true });
  await regions.until('connected', () => c.vault.core.replication.performance.isConnected());
  assert.equal(await admitted(c, 'auth/dr'), 1);
});
