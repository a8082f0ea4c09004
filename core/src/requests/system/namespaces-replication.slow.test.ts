/** Namespaces through a DR failover, on performance secondaries and on request workers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overwrite, waitingRestrictions } from '../../testing/put-back.ts';
import { Regions } from '../../testing/regions.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../../testing/sites.ts';
import { entriesOf, Team } from '../../testing/teams.ts';

async function failover<T>(before: (a: Site) => Promise<T>, lost: (a: Site, made: T) => Promise<unknown>) {
  const { sites, a, b, clock } = await Sites.pair();
  const made = await before(a);
  await sites.part(a, b);
  await lost(a, made);
  await clock.advance(1000);
  await sites.settle(b.operate('promote'));
  return {
    ...{ sites, a, b, clock, made },
    async rejoined() {
      await sites.rejoin(b, a);
      return `${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
    },
  };
}

test('lost writes of namespaces are listed by their full paths, and go back where they were', async () => {
  const { b, made, rejoined } = await failover(
    async (a) => [await Team.create(a, 'red'), await Team.create(a, 'blue')],
    async (_a, teams) => {
      for (const team of teams) {
        await team.put('a', team.namespace);
        await team.write('sys/policies/acl/app', { policy: `# ${team.namespace}` });
        await team.write('identity/entity/name/bob', { metadata: { of: team.namespace } });
        await team.write('auth/token/roles/ci', { path_suffix: team.namespace });
      }
    },
  );
  const set = await rejoined();
  const paths = (await b.read(set)).rows('data.writes', 'path', 'state');
  assert.deepEqual(
    paths.map((path) => path.replace(/id\/[\w-]+/, 'id/ID')),
    ['red', 'blue'].flatMap((name) =>
      ['kv/data/a', 'sys/policies/acl/app', 'identity/entity/id/ID', 'auth/token/roles/ci'].map(
        (path) => `${name}/${path} ready`,
      ),
    ),
  );
  assert.equal((await b.write(set, { all: true })).at('data.put_back'), 8);
  for (const team of made.map((one) => one.on(b))) {
    assert.deepEqual(
      [
        await team.got('a'),
        (await team.read('sys/policies/acl/app')).text('data.policy').slice(2),
        (await team.read('identity/entity/name/bob')).at('data.metadata.of'),
        (await team.read('auth/token/roles/ci')).at('data.path_suffix'),
      ],
      Array(4).fill(team.namespace),
    );
  }
  assert.equal((await b.read('sys/policies/acl/app')).status, 404);
});

for (const changesMounts of [false, true]) {
  test(`lost namespaces come back whole${changesMounts ? ', though both clusters changed their mounts' : ''}`, async () => {
    const { b, rejoined } = await failover(
      async () => undefined,
      async (a) => {
        await Team.create(a, 'red');
        await (await Team.create(a, 'red/app')).put('a', 1);
      },
    );
    if (changesMounts) await b.write('sys/mounts/since', { type: 'kv' });
    const set = await rejoined();
    const listed = (await b.read(set)).rows('data.writes', 'path');
    for (const path of ['sys/namespaces/red', 'red/sys/namespaces/app', 'red/app/sys/mounts/kv'])
      assert.ok(listed.includes(path), `${path} in ${listed}`);
    assert.ok(!listed.some((path) => /mounts\/(?:sys|identity)|auth\/token$/.test(path)), `${listed}`);
    const alone = await b.write(set, { paths: ['red/app/sys/policies/acl/admin'] });
    assert.match(alone.text('data.results.0.reason'), /put back red\/sys\/namespaces\/app first/);
    const results = (await b.write(set, { all: true })).rows('data.results', 'path', 'result');
    assert.deepEqual(
      results.filter((row) => !/ (?:put-back|same)$/.test(row)),
      [],
    );
    const app = new Team(b, 'red/app');
    assert.deepEqual([await app.got('a'), await app.keys('sys/policies/acl')], [1, ['admin', 'default']]);
  });
}

test('a lost lock, policy change and revocation are applied at the rejoin, and a deletion waits', async () => {
  const { b, clock, made, rejoined } = await failover(
    async (a) => [await Team.create(a, 'red'), await Team.create(a, 'blue'), await Team.create(a, 'green')],
    async (a, [, , green]) => {
      await a.write('sys/namespaces/api-lock/lock/red');
      await a.send('delete', 'sys/namespaces/blue');
      await green?.write('auth/token/revoke-self');
      await a.send('delete', 'green/sys/policies/acl/admin');
    },
  );
  await rejoined();
  assert.deepEqual(await waitingRestrictions(b), ['blue/sys/mounts/kv', 'sys/namespaces/blue']);
  assert.equal((await b.read('green/sys/policies/acl/admin')).status, 404);
  await overwrite(b, ['sys/namespaces/blue']);
  await clock.advance(2000);
  const statuses = [];
  for (const team of made) statuses.push((await team.on(b).read('sys/mounts')).status);
  assert.deepEqual(statuses, [503, 404, 403]);
});

test('no token of a namespace operates a DR secondary, also of one that was created while it was away', async () => {
  const { sites, a, b } = await Sites.pair();
  await sites.part(a, b);
  await a.restart();
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  const red = await sites.settle(Team.create(a, 'red'));
  sites.network.heal(a.address, b.address);
  const batch = (await red.write('auth/token/create-orphan', { type: 'batch', ttl: '1h' })).text(
    'auth.client_token',
  );
  await sites.inSync(a, b);
  for (const header of ['', 'red'])
    assert.equal((await new Team(b, header, batch).send('update', `${DR}/secondary/promote`)).status, 403);
});

async function loginAt(team: Team, site: Site): Promise<Team> {
  const login = await team.on(site).with('').write('auth/userpass/login/bob', { password: 'p' });
  return team.on(site).with(login.text('auth.client_token'));
}

async function teamWithLogin(site: Site, name: string): Promise<Team> {
  const team = await Team.create(site, name);
  await team.write('sys/auth/userpass', { type: 'userpass' });
  await team.write('auth/userpass/users/bob', { password: 'p', token_policies: ['admin'] });
  await team.put('a', `value of ${name}`);
  return team;
}

test('a performance secondary serves namespaces, forwards their writes, and follows their deletion', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  const red = await teamWithLogin(a, 'red');
  await regions.inStep(a, b);
  const bob = await regions.settle(loginAt(red, b));
  await regions.settle(bob.put('a', 2));
  await regions.settle(bob.write('sys/namespaces/app'));
  await bob.write('sys/mounts/here', { type: 'kv', local: true });
  await bob.write('here/a', { v: 'only here' });
  await bob.write('cubbyhole/a', { v: 1 });
  assert.deepEqual([await red.got('a'), await red.keys('sys/namespaces')], [2, ['app/']]);
  assert.equal(((await red.keys('identity/entity/id')) as string[]).length, 1);
  assert.equal((await regions.settle(bob.send('delete', 'sys/namespaces/app'))).status, 204);
  assert.equal((await a.send('delete', 'sys/namespaces/red')).status, 204);
  await regions.inStep(a, b);
  await clock.advance(4000);
  const left = [...(await entriesOf(b))].filter(([key, value]) =>
    /\bred\/|only here|-0000-0000-/.test(key + value),
  );
  assert.deepEqual(left, []);
});

for (const [mode, paths] of [
  ['deny', ['blue/']],
  ['allow', ['red/']],
] as const) {
  test(`a paths filter (${mode}) withholds a namespace with its policies, identities and future mounts`, async () => {
    const { regions, a, b } = await Regions.joined(async (a) => {
      await teamWithLogin(a, 'red');
      await loginAt(await teamWithLogin(a, 'blue'), a);
      await a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode, paths });
    });
    for (const name of ['red/app', 'blue/app']) await teamWithLogin(a, name);
    await a.write('blue/sys/policies/acl/app', { policy: '# value of blue' });
    await regions.inStep(a, b);
    assert.equal(await new Team(b, 'red/app').got('a'), 'value of red/app');
    assert.deepEqual(await new Team(b, '').keys('sys/namespaces'), ['red/']);
    assert.equal((await new Team(b, 'blue').read('sys/mounts')).status, 404);
    assert.equal((await b.read('blue/kv/data/a')).status, 404);
    for (const [operation, path] of [
      ['delete', 'sys/namespaces/blue'],
      ['update', 'sys/namespaces/api-lock/lock/blue'],
    ] as const)
      assert.equal((await regions.settle(b.send(operation, path))).status, 400);
    const stored = [...(await entriesOf(b))];
    assert.ok(!stored.some(([key, value]) => value.includes('value of blue') || /\/entity\//.test(key)));
    const filter = await b.read(`${PERFORMANCE}/secondary/dynamic-filter/b`);
    assert.deepEqual(filter.at('data.dynamic_filtered_namespaces'), ['blue/', 'blue/app/']);
    const moved = await a.send('update', 'sys/remount', { from: 'blue/kv', to: 'red/moved' });
    await regions.inStep(a, b);
    assert.equal(moved.status, mode === 'deny' ? 200 : 400);
    assert.equal((await b.read('red/moved/data/a')).status, 404);
    await a.send('delete', `${PERFORMANCE}/primary/paths-filter/b`);
    await regions.until('blue arrives', async () => (await new Team(b, 'blue/app').got('a')) !== undefined);
  });
}

test('a filter that allows one mount of a namespace sends the namespace with it', async () => {
  const { regions, b } = await Regions.joined(async (a) => {
    await teamWithLogin(a, 'red');
    await teamWithLogin(a, 'red/app');
    await a.write(`${PERFORMANCE}/primary/paths-filter/b`, {
      mode: 'allow',
      paths: ['red/app/auth/userpass'],
    });
  });
  const bob = await regions.settle(loginAt(new Team(b, 'red/app'), b));
  assert.deepEqual(Object.keys((await bob.read('sys/mounts')).at('data') as object), [
    'cubbyhole/',
    'identity/',
    'sys/',
  ]);
});

test('request workers serve namespaces, and see a lock at once', async () => {
  const sites = new Sites();
  sites.workers = { count: 2 };
  const site = await sites.add('a');
  const teams = [await sites.settle(Team.create(site, 'red')), await sites.settle(Team.create(site, 'blue'))];
  await sites.env.clock.advance(100);
  for (const team of teams) await sites.settle(team.put('a', team.namespace));
  for (const team of teams) assert.equal(await sites.settle(team.got('a')), team.namespace);
  assert.ok(site.workers?.all.some(({ served }) => served > 0));
  await sites.settle(site.write('sys/namespaces/api-lock/lock/red'));
  assert.equal((await sites.settle(site.read('red/kv/data/a'))).status, 503);
});

test("while the secondary is away, one team's keys and synchronous mounts neither show to another nor hold it up", async () => {
  const { sites, a, b } = await Sites.pair();
  const [red, blue] = [await Team.create(a, 'red'), await Team.create(a, 'blue')];
  await red.write('sys/mounts/transit', { type: 'transit' });
  await red.write('sys/auth/userpass', { type: 'userpass' });
  await sites.settle(a.write('red/sys/auth/userpass/tune', { durability: 'remote:1' }));
  await sites.part(a, b);
  await sites.settle(red.write('transit/keys/merger'));
  const { json } = await sites.settle(a.send('read', `${DR}/verdict`, {}, ''));
  assert.match(JSON.stringify(json), /key material of a mount in the namespace with ID \w{5}/);
  assert.doesNotMatch(JSON.stringify(json), /merger|\bred\//);
  const statuses = [];
  for (const team of [blue, red])
    statuses.push((await sites.settle(team.send('update', 'auth/token/revoke-self'))).status);
  assert.deepEqual(statuses, [204, 503]);
});

test('a key of many versions is not named to another team, and a deleted namespace not in readiness', async () => {
  const sites = new Sites();
  const [a, b] = [await sites.add('a'), await sites.add('b')];
  const [red, blue] = [await Team.create(a, 'red'), await Team.create(a, 'blue')];
  for (const team of [red, blue]) {
    await team.write('sys/mounts/transit', { type: 'transit' });
    await team.write('transit/keys/k', { exportable: true, allow_plaintext_backup: true });
  }
  for (let n = 0; n < 256; n++) await red.write('transit/keys/k/rotate');
  const backup = (await red.read('transit/backup/k')).text('data.backup');
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  await sites.part(a, b);
  assert.match(
    (await sites.settle(red.write('transit/restore/merger', { backup }))).text('warnings'),
    /merger/,
  );
  for (const answer of [
    await blue.read('transit/keys/k'),
    await sites.settle(blue.write('transit/keys/new')),
  ])
    assert.doesNotMatch(answer.text('warnings'), /merger|\bred\//);
  await sites.settle(a.send('delete', 'sys/namespaces/red'));
  const { json } = await sites.settle(a.send('read', `${DR}/verdict`, {}, ''));
  assert.doesNotMatch(JSON.stringify(json), /merger|\bred\//);
});
