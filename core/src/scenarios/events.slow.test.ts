import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { testDevice } from '../model/audit/testing/device.ts';
import type { Json, Request } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { snapshotOf } from '../replication/testing/snapshot.ts';
import { CATCH_UP_SECRETS_MAX, CATCH_UP_SECRETS_PER_SECOND_MAX } from '../requests/kernel/events/catch-up.ts';
import { getJson, putJson } from '../storage/barrier/json-entry.ts';
import { AclServer, CONNECTION } from '../testing/backends/database.ts';
import { eventPolicy, subscribe } from '../testing/events.ts';
import { firstSet } from '../testing/put-back.ts';
import { RecoveryWorld } from '../testing/recovery.ts';
import { Regions } from '../testing/regions.ts';
import { restoreOn } from '../testing/restore.ts';
import { servedSite } from '../testing/served.ts';
import { SeveralNodes } from '../testing/several-nodes.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';
import { logInWith, tokenOf, tokenWith } from '../testing/tokens.ts';

const SECRET = { data: { password: 'hunter2' } };
const ALL_NAMESPACES = { namespaces: ['*'] };

function at(sites: Sites, site: Site) {
  const { clock } = sites.env;
  return {
    clock,
    listen: (type = 'kv*', request: Partial<Request> = {}) =>
      subscribe(site.vault, clock, type, { token: site.keys.root, ...request }),
    async put(...paths: string[]) {
      for (const path of paths) await site.write(path, SECRET);
    },
    tokenWith: (name: string, policy: string, body?: Json, namespace?: string) =>
      tokenWith(site, name, policy, body, namespace),
  };
}

/** Creates a site with these namespaces, each with `kv/`. */
async function setUp(...namespaces: string[]) {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2', old: 'kv' });
  for (const path of namespaces) {
    await a.write(path.replace(/[^/]+$/, 'sys/namespaces/$&'));
    await a.write(`${path}/sys/mounts/kv`, { type: 'kv-v2' });
  }
  return { world, a, ...at(world, a) };
}

async function logIn(site: Site) {
  await site.write('sys/policies/acl/base', { policy: eventPolicy([]) });
  await site.write('sys/auth/approle', { type: 'approle' });
  return logInWith(site, 'base');
}

/** Runs every operation, and returns the events that they must cause. */
async function everyOperation(site: Site): Promise<string[]> {
  await site.write('kv/config', { max_versions: 5 });
  await site.write('kv/data/x', SECRET);
  await site.send('patch', 'kv/data/x', SECRET);
  await site.send('delete', 'kv/data/x');
  for (const operation of ['undelete', 'delete', 'destroy'])
    await site.write(`kv/${operation}/x`, { versions: [1, 2, 9] });
  await site.write('kv/metadata/x', { custom_metadata: { owner: 'hunter2' } });
  await site.send('patch', 'kv/metadata/x', { max_versions: 4 });
  await site.write('kv/data/x', SECRET);
  assert.equal((await site.send('update', 'kv/data/x', { ...SECRET, options: { cas: 1 } })).status, 400);
  await site.send('delete', 'kv/metadata/x');
  return [
    'kv-v2/config-write kv/config',
    'kv-v2/data-write kv/data/x',
    'kv-v2/data-patch kv/data/x',
    'kv-v2/data-delete kv/data/x',
    'kv-v2/undelete kv/undelete/x',
    'kv-v2/delete kv/delete/x',
    'kv-v2/destroy kv/destroy/x',
    'kv-v2/metadata-write kv/metadata/x',
    'kv-v2/metadata-patch kv/metadata/x',
    'kv-v2/data-write kv/data/x',
    'kv-v2/metadata-delete kv/metadata/x',
    'kv-v2/data-delete kv/data/x',
  ];
}

describe('sources of events', () => {
  test('each committed KV operation has its event, in order and without a value', async () => {
    const { a, listen, put } = await setUp();
    const all = await listen();
    const expected = await everyOperation(a);
    await put('old/y');
    await a.send('delete', 'old/y');
    const late = await listen();
    assert.deepEqual(await all.news(), [...expected, 'kv-v1/write old/y', 'kv-v1/delete old/y']);
    assert.deepEqual(await late.news(), []);
    const { vault_index, ...metadata } = all.events[6]?.metadata ?? {};
    assert.match(atob(vault_index ?? ''), /^v1:/);
    assert.deepEqual(metadata, {
      current_version: '2',
      oldest_version: '0',
      destroyed_versions: '[1,2]',
      modified: 'true',
      operation: 'destroy',
      path: 'kv/destroy/x',
      data_path: 'kv/data/x',
    });
    assert.doesNotMatch(JSON.stringify(all.events), /hunter2|password/);
  });

  test('only a write that a later one has overtaken is decrypted for its event', async (t) => {
    const { a, listen, put } = await setUp();
    await put('kv/data/x');
    const all = await listen();
    const { mock } = t.mock.method(a.vault.core.barrier, 'openEntry');
    await put('kv/data/x', 'kv/data/x');
    await all.news();
    assert.deepEqual(
      all.events.map(({ metadata }) => metadata['current_version']),
      ['2', '3'],
    );
    assert.equal(mock.callCount(), 1);
  });

  test('a note that an older version has copied into another history does not count', async () => {
    const { a, listen } = await setUp();
    await a.write('kv/metadata/x', { max_versions: 3 });
    const key = `shared/logical/${(await a.read('sys/mounts/kv')).text('data.uuid')}/metadata/x`;
    const all = await listen();
    await a.vault.core.store.transact(async (tx) =>
      putJson(tx, key, { ...(await getJson<Json>(tx, key)), currentVersion: 1 }),
    );
    assert.deepEqual(await all.news(), ['kv-v2/data-write kv/data/x']);
  });

  test('events wait for a batch only while commits are frequent', async () => {
    const { listen, put, clock } = await setUp();
    const all = await listen();
    await put(...Array.from({ length: 60 }, (_, n) => `old/${n}`));
    assert.equal((await all.news()).length, 60);
    await clock.advance(500);
    await put('old/x', 'old/y');
    assert.deepEqual(await all.news(), []);
    await clock.advance(100);
    assert.deepEqual(await all.news(), ['kv-v1/write old/x', 'kv-v1/write old/y']);
    await clock.advance(500);
    await put('old/z');
    assert.deepEqual(await all.news(), ['kv-v1/write old/z']);
  });

  test('an imported secret counts as a write', async () => {
    const { a, listen } = await setUp();
    await a.write('kv/metadata/x', { max_versions: 3 });
    const all = await listen();
    const metadata = { current_version: 7, versions: { 7: {} } };
    await a.write('sys/import/secret', { mount: 'kv', path: 'x', metadata, documents: { 7: SECRET.data } });
    assert.deepEqual(await all.news(), ['kv-v2/data-write kv/data/x']);
    assert.equal(all.events[0]?.metadata['current_version'], '7');
  });

  test('performance replication reports a demotion and a promotion', async () => {
    const { regions, a, b, clock } = await Regions.joined();
    for (const [site, command, kind] of [
      [a, 'primary/demote', 'demoted'],
      [b, 'secondary/promote', 'promoted'],
    ] as const) {
      const all = await at(regions, site).listen('replication/performance/*moted');
      await regions.settle(site.write(`${PERFORMANCE}/${command}`));
      await clock.advance(2000);
      assert.deepEqual(await all.news(), [
        `replication/performance/${kind} ${PERFORMANCE}/status`,
        'end resync',
      ]);
    }
  });

  test('the writes of request workers have events', async () => {
    const { sites, site, one, two } = await servedSite();
    const all = await at(sites, site).listen();
    await one.put('x', 1);
    await two.put('y', 2);
    assert.deepEqual(await all.news(), ['kv-v2/data-write kv/data/x', 'kv-v2/data-write kv/data/y']);
  });

  test('a performance secondary that catches up sends every event, across a key rotation', async () => {
    const { regions, a, b } = await Regions.joined();
    const all = await at(regions, b).listen();
    regions.network.cut(a.address, b.address);
    await a.write('sys/rotate');
    const expected = await everyOperation(a);
    regions.network.heal(a.address, b.address);
    await regions.inStep(a, b);
    assert.deepEqual(await all.news(), expected);
  });

  test('the database engine reports changes, rotations and failures', async () => {
    const [sites, server] = [new Sites(), new AclServer()];
    sites.outside = { ...sites.outside, databases: server };
    const a = await sites.add('a');
    await a.write('sys/mounts/db', { type: 'database' });
    const { listen, clock } = at(sites, a);
    const all = await listen('database/*');
    const after = async (request: Promise<unknown>, ...expected: string[]) => {
      await sites.settle(request);
      assert.deepEqual(
        await all.news(),
        expected.map((line) => `database/${line}`),
      );
    };
    const rotation = ['rotate db/rotate-role/s', 'static-creds-create db/static-creds/s'];
    await after(a.write('db/config/c', CONNECTION), 'config-write db/config/c');
    await after(a.write('db/roles/r', { db_name: 'c' }), 'role-create db/roles/r');
    await after(a.write('db/roles/r', { default_ttl: 600 }), 'role-update db/roles/r');
    await after(a.read('db/creds/r'), 'creds-create db/creds/r');
    const role = { db_name: 'c', username: 'app', rotation_period: 10 };
    await after(a.write('db/static-roles/s', role), 'static-role-create db/static-roles/s', ...rotation);
    await after(a.write('db/rotate-role/s'), ...rotation);
    await clock.advance(16_000);
    await after(a.write('db/reset/c'), ...rotation, 'reset db/reset/c');
    const reload = `db/reload/${CONNECTION.plugin_name}`;
    await after(a.write(reload), `reload-connection ${reload}`, `reload ${reload}`);
    server.isAway = true;
    await after(a.send('update', reload), `reload-connection-fail ${reload}`);
    await after(
      a.send('update', 'db/rotate-role/s'),
      'rotate-fail db/rotate-role/s',
      'static-creds-create-fail db/static-creds/s',
    );
    server.isAway = false;
    await after(a.send('delete', 'db/static-roles/s'), 'static-role-delete db/static-roles/s');
    await after(a.write('db/rotate-root/c'), 'rotate-root db/rotate-root/c');
    server.users.clear();
    await after(a.send('update', 'db/rotate-root/c'), 'rotate-root-fail db/rotate-root/c');
    await after(a.read('db/creds/r'), 'creds-create-fail db/creds/r');
  });

  test('readiness and a demotion reach only those whose policy names them', async () => {
    const { sites, a, b, clock } = await Sites.pair();
    const { listen, tokenWith } = at(sites, a);
    const operator = await listen('*', { token: await tokenWith('dr', eventPolicy([`${DR}/status`])) });
    const app = await listen('*', { token: await tokenWith('app', eventPolicy(['kv/*'])) });
    await clock.advance(11_000);
    await operator.news();
    await sites.part(a, b);
    await clock.advance(30_000);
    const parted = await operator.news();
    for (const kind of ['secondary-disconnected', 'readiness-changed'])
      assert.ok(parted.includes(`replication/dr/${kind} ${DR}/status`), kind);
    await sites.settle(a.write(`${DR}/primary/demote`));
    assert.deepEqual(await operator.news(), [`replication/dr/demoted ${DR}/status`, 'end resync']);
    assert.deepEqual(await app.news(), ['end resync']);
  });
});

describe('who gets an event', () => {
  test('a subscription needs its policy, a type and a valid filter', async () => {
    const { listen, tokenWith } = await setUp();
    await assert.rejects(listen('kv*', { token: await tokenWith('none', '# nothing') }), /403/);
    await assert.rejects(listen(''), /400.*did not specify/);
    await assert.rejects(listen('kv*', { query: { filter: ['path =='] } }), /400/);
    await assert.rejects(listen('kv*', { query: { namespaces: ['x'.repeat(2000)] } }), /400/);
  });

  test('a subscription is audited', async () => {
    const { world, a, listen } = await setUp();
    const lines: string[] = [];
    world.openAuditDevice = async () => testDevice(async (line) => void lines.push(line));
    await a.write('sys/audit/log', { type: 'file', options: { file_path: 'log' } });
    await listen();
    const own = lines.filter((line) => line.includes('sys/events/subscribe/kv*'));
    assert.deepEqual(
      own.map((line) => JSON.parse(line).type),
      ['request', 'response'],
    );
  });

  test('type, filter and policy each select', async () => {
    const { a, listen, put, tokenWith } = await setUp();
    const under = async (name: string, policy: string) =>
      listen('*', { token: await tokenWith(name, policy) });
    const ofX = [
      await listen('kv*', { query: { filter: ['data_path == "kv/data/x"'] } }),
      await listen('kv*', { query: { filter: ['data_path != "kv/data/y"'] } }),
      await under('exact', eventPolicy(['kv/data/x'])),
      await under('plus', eventPolicy(['kv/+/x'])),
      await under('deny', `${eventPolicy(['kv/*'])}path "kv/data/y" { capabilities = ["deny"] }`),
    ];
    const ofDestroy = [
      await listen('*/destroy'),
      await under('types', eventPolicy(['kv/*'], 'kv-v2/des*')),
      await under('path', eventPolicy(['kv/destroy/*'])),
    ];
    const ofNothing = [
      await under('no-list', eventPolicy(['kv/*']).replace('"list"', '"read"')),
      await under('no-subscribe', eventPolicy(['kv/*']).replace('"subscribe"', '"read"')),
      await under('no-types', eventPolicy(['kv/*']).replace('["*"]', '7')),
    ];
    await put('kv/data/x', 'kv/data/y');
    for (const name of ['x', 'y']) await a.write(`kv/destroy/${name}`, { versions: [1] });
    for (const one of ofX)
      assert.deepEqual(await one.news(), ['kv-v2/data-write kv/data/x', 'kv-v2/destroy kv/destroy/x']);
    for (const one of ofDestroy)
      assert.deepEqual(await one.news(), ['kv-v2/destroy kv/destroy/x', 'kv-v2/destroy kv/destroy/y']);
    for (const one of ofNothing) assert.deepEqual(await one.news(), []);
  });

  test('an expired policy lets no event pass', async () => {
    const { a, listen, put, clock } = await setUp();
    const { token, entity } = await logIn(a);
    await a.write('sys/policy/team', { policy: eventPolicy(['old/x']), ttl: 5 });
    await a.write(`identity/entity/id/${entity}`, { policies: 'team' });
    const app = await listen('kv*', { token });
    for (const expected of [['kv-v1/write old/x'], []]) {
      await put('old/x');
      assert.deepEqual(await app.news(), expected);
      await clock.advance(5000);
    }
  });

  test('a change of a policy, a group or the entity holds for the next event', async () => {
    const { a, listen, put } = await setUp();
    const { token, entity } = await logIn(a);
    const app = await listen('kv*', { token });
    const after = async (path: string, body: Json) => {
      await a.write(path, body);
      await put('old/x', 'old/y');
      return app.news();
    };
    assert.deepEqual(await after('sys/policy/team', { policy: eventPolicy(['old/x']) }), []);
    const group = { policies: 'team', member_entity_ids: [entity] };
    assert.deepEqual(await after('identity/group/name/g', group), ['kv-v1/write old/x']);
    assert.deepEqual(await after('sys/policy/team', { policy: eventPolicy(['old/y']) }), [
      'kv-v1/write old/y',
    ]);
    assert.deepEqual(await after('identity/group/name/g', { member_entity_ids: [] }), []);
    assert.deepEqual(await after(`identity/entity/id/${entity}`, { disabled: true }), ['end denied']);
  });

  test('a subscription ends with its token, and lasts while that is renewed', async () => {
    const { a, listen, put, tokenWith, clock } = await setUp();
    const policy = `${eventPolicy(['old/*'])}path "auth/token/create" { capabilities = ["update"] }`;
    const create = (body: Json) => tokenWith('app', policy, body);
    const [parent, renewed, counted] = [
      await create({}),
      await create({ ttl: 2 }),
      await create({ num_uses: 2 }),
    ];
    const child = await tokenOf(a, {}, parent);
    const open = (token: string) => listen('kv*', { token });
    const [ofChild, ofRenewed, ofCounted] = [await open(child), await open(renewed), await open(counted)];
    const batch = await create({ ttl: 2, type: 'batch' });
    const [busy, idle] = [await open(batch), await listen('other', { token: batch })];
    await a.write('auth/token/renew-self', { increment: 100 }, renewed);
    await a.write('auth/token/revoke', { token: parent });
    await clock.advance(2000);
    await put('old/x');
    for (const one of [ofChild, busy]) assert.deepEqual(await one.news(), ['end denied']);
    for (const one of [ofRenewed, ofCounted]) assert.deepEqual(await one.news(), ['kv-v1/write old/x']);
    await a.send('read', 'auth/token/lookup-self', {}, counted);
    await clock.advance(500);
    for (const one of [ofCounted, idle]) assert.match(one.ending?.reason ?? '', /invalid token/);
    await a.send('delete', 'sys/policy/app');
    assert.deepEqual(await ofRenewed.news(), ['end denied']);
  });

  test('a rotation that revokes batch tokens ends their subscriptions, also on a performance secondary', async () => {
    const { regions, a, b } = await Regions.joined();
    const create = (type: string) =>
      regions.settle(at(regions, a).tokenWith('app', eventPolicy(['kv/*']), { type, no_parent: true }));
    const token = await create('batch');
    const service = await at(regions, a).listen('kv*', { token: await create('service') });
    await regions.inStep(a, b);
    const all = [service];
    for (const site of [a, b]) all.push(await at(regions, site).listen('kv*', { token }));
    const afterRotation = async (revoke_batch_tokens: boolean) => {
      await regions.settle(a.write('sys/rotate/root', { revoke_batch_tokens }));
      await regions.settle(a.write('kv/data/x', SECRET));
      await regions.inStep(a, b);
      const news: string[][] = [];
      for (const one of all) news.push(await one.news());
      return news;
    };
    const written = ['kv-v2/data-write kv/data/x'];
    assert.deepEqual(await afterRotation(false), [written, written, written]);
    assert.deepEqual(await afterRotation(true), [written, ['end denied'], ['end denied']]);
  });

  test('events stay inside the namespace of the request, and of the listener', async () => {
    const { a, listen, put, tokenWith } = await setUp('t', 't/sub', 'tt');
    const token = await tokenWith('all', eventPolicy(['*']), {}, 't/');
    const headers = { 'x-vault-namespace': 't' };
    const listener = { statusEndpointsDisabled: false, unauthenticatedMetrics: false, chroot: 't/' };
    const tenant = await listen('*', { token, headers, query: { namespaces: ['*', '../*', '..'] } });
    const cases = [
      [await listen(), ['']],
      [await listen('kv*', { query: ALL_NAMESPACES }), ['', 't/', 't/sub/', 'tt/']],
      [await listen('kv*', { query: { namespaces: ['t/*', '/tt/'] } }), ['', 't/sub/', 'tt/']],
      [
        await listen('kv*', { query: ALL_NAMESPACES, token: await tokenWith('p', eventPolicy(['t/kv/*'])) }),
        ['t/'],
      ],
      [await listen('kv*', { query: ALL_NAMESPACES, listener }), ['', 'sub/']],
      [tenant, ['t/', 't/sub/']],
    ] as const;
    await assert.rejects(listen('kv*', { token, query: ALL_NAMESPACES }), /403/);
    await put('kv/data/x', 't/kv/data/x', 't/sub/kv/data/x', 'tt/kv/data/x');
    a.vault.core.replication.history.record('drill', 'info', 'A drill passed.');
    for (const [one, namespaces] of cases)
      assert.deepEqual(
        await one.news(),
        namespaces.map((path) => `kv-v2/data-write ${path}kv/data/x`),
      );
    await a.write('sys/namespaces/api-lock/lock/t');
    assert.deepEqual(await tenant.news(), ['end unavailable']);
  });

  test("a child namespace's group grants events there, until the namespace is deleted", async () => {
    const { world, a, listen, put } = await setUp('t');
    const { token, entity } = await logIn(a);
    const app = await listen('kv*', { token, query: ALL_NAMESPACES });
    await a.write('t/sys/policy/guest', { policy: eventPolicy(['kv/data/x']) });
    await a.write('t/identity/group/name/g', { policies: 'guest', member_entity_ids: [entity] });
    await put('kv/data/x', 't/kv/data/x', 't/kv/data/y');
    assert.deepEqual(await app.news(), ['kv-v2/data-write t/kv/data/x']);
    await world.remove(a, 'sys/namespaces/t');
    assert.deepEqual(await app.news(), ['end resync']);
  });

  test('one tenant cannot take all subscriptions', async () => {
    const { a, listen, tokenWith } = await setUp('t');
    const token = await tokenWith('all', eventPolicy([]), {}, 't/');
    const request = testRequest({ operation: 'read', path: 't/sys/events/subscribe/*', token });
    const { subscription } = await a.vault.handle(request);
    const stops = Array.from({ length: 2048 }, () => subscription?.open({ take() {}, end() {} }));
    assert.equal((await a.vault.handle(request)).status, 429);
    assert.equal((await a.read('sys/events/subscribe/*')).status, 200);
    for (const stop of stops) stop?.();
    assert.equal((await listen('*', request)).ending, undefined);
  });
});

describe('no cache stays stale', () => {
  const CHANGES: Record<string, (site: Site) => Promise<unknown>> = {
    disabled: (site) => site.send('delete', 'sys/mounts/old'),
    moved: (site) => site.write('sys/remount', { from: 'old', to: 'new' }),
    upgraded: (site) => site.write('sys/mounts/old/tune', { options: { version: '2' } }),
  };
  for (const [name, change] of Object.entries(CHANGES)) {
    test(`a mount that is ${name} ends only the subscriptions that cover it`, async () => {
      const { world, a, listen, put, tokenWith, clock } = await setUp();
      await put('old/x');
      const covering = await listen();
      const others = [
        await listen('database/*'),
        await listen('kv*', { token: await tokenWith('p', eventPolicy(['kv/*'])) }),
        await listen('kv*', { query: { filter: ['data_path == "kv/data/x"'] } }),
      ];
      await a.write('sys/mounts/other', { type: 'kv' });
      await a.write('sys/mounts/old/tune', { description: 'tuned' });
      assert.deepEqual(await covering.news(), []);
      await world.settle(change(a));
      await clock.advance(2500);
      assert.deepEqual(await covering.news(), ['end resync']);
      for (const one of others) assert.deepEqual(await one.news(), []);
    });
  }

  for (const [name, change] of Object.entries(CHANGES)) {
    test(`a mount that is created, written and ${name} before anything looks it up ends only its subscriptions`, async () => {
      const { a, listen, put, tokenWith, clock } = await setUp('t');
      await a.send('delete', 'sys/mounts/old');
      const covering = await listen('kv*', { token: await tokenWith('p', eventPolicy(['old/x'])) });
      const tenant = await listen('kv*', { headers: { 'x-vault-namespace': 't' } });
      // The clock is stopped, so neither the dispatcher nor the scan runs.
      await a.write('sys/mounts/old', { type: 'kv' });
      await put('old/x');
      await change(a);
      await clock.advance(2500);
      assert.deepEqual([await covering.news(), await tenant.news()], [['end resync'], []]);
    });
  }

  test('a cache of numbered versions learns of each version that a write ends, and nobody else does', async () => {
    const { a, listen, put } = await setUp();
    const go = { 'user-agent': 'Go-http-client/1.1' };
    const caches = [
      await listen('kv*', { headers: go, query: ALL_NAMESPACES }),
      await listen('kv*', { headers: { 'x-holdfast-catch-up': 'versions' } }),
    ];
    const others = [
      await listen('kv*', { query: ALL_NAMESPACES }),
      await listen('kv*', { headers: go }),
      await listen('kv*', { headers: { ...go, 'x-holdfast-catch-up': 'none' }, query: ALL_NAMESPACES }),
    ];
    const after = async (request: Promise<unknown>, ...expected: string[]) => {
      const seen = [...caches, ...others].map((one) => ({ one, from: one.events.length }));
      await request;
      for (const { one, from } of seen) {
        await one.news();
        const named = one.events
          .slice(from)
          .flatMap(({ metadata }) =>
            Object.entries(metadata).flatMap(([name, value]) =>
              name.endsWith('_versions') ? `${metadata['path']} ${value}` : [],
            ),
          );
        assert.deepEqual(named.sort(), caches.includes(one) ? expected : []);
      }
    };
    await a.write('kv/metadata/x/1', { max_versions: 2 });
    await after(put('kv/data/x/1', 'kv/data/x/1'));
    await after(put('kv/data/x/1'), 'kv/destroy/x/1 [1]');
    await after(a.send('delete', 'kv/data/x/1'), 'kv/delete/x/1 [3]');
    const metadata = {
      current_version: 3,
      versions: { 2: { deletion_time: '2001-01-01T00:00:00Z' }, 3: {} },
    };
    const documents = { 2: { other: 2 }, 3: { other: 3 } };
    await after(
      a.write('sys/import/secret', { mount: 'kv', path: 'x/1', metadata, documents }),
      'kv/delete/x/1 [2]',
      'kv/undelete/x/1 [2]',
      'kv/undelete/x/1 [3]',
    );
    await after(a.send('delete', 'kv/metadata/x/1'), 'kv/destroy/x/1 [2]', 'kv/destroy/x/1 [3]');
    await a.write('kv/metadata/x/2', { max_versions: 200 });
    await after(put(...Array.from({ length: 100 }, () => 'kv/data/x/2')));
    await after(put('kv/data/x/2'), 'kv/undelete/x/2 [101]');
    for (const { metadata } of caches.flatMap(({ events }) => events)) {
      const namesVersions = Object.keys(metadata).some((name) => name.endsWith('_versions'));
      assert.equal(metadata['cache_invalidation'], namesVersions ? 'true' : undefined);
    }
  });

  test('a queue that is delayed for five seconds ends the subscriptions that cause it', async (t) => {
    const { a, listen, put, tokenWith, clock } = await setUp();
    const narrow = await listen('kv*', { token: await tokenWith('p', eventPolicy(['old/last'])) });
    const { subscription } = await a.vault.handle(
      testRequest({ operation: 'read', path: 'sys/events/subscribe/kv*', token: a.keys.root }),
    );
    // Sending each event takes a whole time slice, and the next slice comes 10 ms later.
    const { timers } = a.vault.core.env;
    const [{ sleep }, { monotonic }] = [timers, clock];
    let spentMs = 0;
    const reasons: string[] = [];
    const take = () => {
      spentMs += 10;
    };
    for (let n = 0; n < 16; n++) subscription?.open({ take, end: ({ reason }) => reasons.push(reason) });
    await put(...Array(30).fill('old/x'), 'old/last');
    t.mock.method(clock, 'monotonic', () => monotonic() + spentMs);
    t.mock.method(timers, 'sleep', (...[ms, signal]: Parameters<typeof sleep>) => sleep(ms || 10, signal));
    await clock.advance(2000);
    assert.deepEqual([reasons.length, await narrow.news()], [0, []]);
    await clock.advance(1500);
    assert.deepEqual(
      reasons,
      Array(16).fill('this subscription matches more events than the server can send'),
    );
    assert.deepEqual(await narrow.news(), ['kv-v1/write old/last']);
  });

  test('a recovered secret has an event, and a recovered mount ends the subscription', async () => {
    const { world, a, listen, put } = await setUp();
    await put('kv/data/x', 'old/x');
    await a.write('kv/metadata/x', { max_versions: 3 });
    const snapshot = await world.snapshot(a);
    await world.remove(a, 'kv/metadata/x', 'sys/mounts/old');
    const all = await listen();
    await snapshot.recover('kv/data/x');
    assert.deepEqual(await all.news(), ['kv-v2/data-write kv/data/x']);
    await snapshot.recover('old/');
    assert.equal((await all.news()).at(-1), 'end resync');
  });

  test('a secret that is put back has an event at its data path, whatever its last change was', async () => {
    const { sites, a, b } = await Sites.pair();
    await sites.part(a, b);
    await a.write('kv/data/x', SECRET);
    await a.write('kv/metadata/x', { max_versions: 3 });
    await sites.settle(b.operate('promote', { force: true }));
    await sites.rejoin(b, a);
    const all = await at(sites, b).listen();
    await sites.settle(b.write(await firstSet(b), { all: true }));
    assert.deepEqual(await all.news(), ['kv-v2/data-write kv/data/x']);
  });

  test('a paths filter ends subscriptions when it changes, and a filtered mount has no events', async () => {
    const { regions, a, b, clock } = await Regions.joined((site) => site.write('kv/data/x', SECRET));
    const { listen } = at(regions, b);
    const before = await listen();
    await a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: ['kv/'] });
    await clock.advance(3000);
    assert.deepEqual(await before.news(), ['end resync']);
    const during = await listen();
    await a.write('kv/data/y', SECRET);
    for (const path of ['one', 'two']) await a.write(`sys/mounts/${path}`, { type: 'kv' });
    await clock.advance(3000);
    assert.deepEqual(await during.news(), []);
    await a.send('delete', `${PERFORMANCE}/primary/paths-filter/b`);
    await clock.advance(3000);
    assert.equal((await during.news()).at(-1), 'end resync');
  });

  test('a fenced primary says so, ends its subscriptions and takes no new one', async () => {
    const { sites, a, b } = await Sites.pair();
    const { listen } = at(sites, a);
    const all = await listen('*/fenced');
    await sites.settle(b.operate('promote', { force: true }));
    await sites.until('it ends', async () => all.ending !== undefined);
    assert.deepEqual(await all.news(), [`replication/dr/fenced ${DR}/status`, 'end resync']);
    await assert.rejects(listen(), /fenced/);
  });

  test('a full queue ends the subscriptions, and new ones work', async () => {
    const { a, listen, put } = await setUp();
    const first = await listen();
    const event = { type: 'kv-v1/write', path: 'x', modified: true };
    for (let n = 0; n < 600_000; n++) a.vault.core.events.notify('shared/logical/none/', event);
    assert.deepEqual(await first.news(), ['end resync']);
    const second = await listen();
    await put('old/x');
    assert.deepEqual(await second.news(), ['kv-v1/write old/x']);
  });

  test('a Merkle sync ends the subscriptions of a performance secondary', async () => {
    const { regions, a, b } = await Regions.joined();
    const snapshot = await regions.settle(snapshotOf(a.vault.core));
    await a.write('kv/data/x', SECRET);
    await regions.inStep(a, b);
    const [here, there] = [await at(regions, a).listen(), await at(regions, b).listen()];
    await regions.settle(restoreOn(a, snapshot));
    assert.deepEqual(await here.news(), ['end resync']);
    await regions.until(
      'the secret is gone',
      async () => (await regions.settle(b.read('kv/data/x'))).status === 404,
    );
    assert.deepEqual(await there.news(), ['end resync']);
  });

  test('a standby forwards a subscription, which ends at a step-down, a loss of the storage and a seal', async () => {
    const cluster = new SeveralNodes({ config: { performanceStandby: true } });
    await cluster.begin();
    const onActive = async () => {
      await cluster.env.clock.advance(15_000);
      await cluster.until('a node is active', () => cluster.active() !== undefined);
      const node = cluster.active() ?? assert.fail();
      return { node, all: await subscribe(node.vault, cluster.env.clock, '*', { token: cluster.token }) };
    };
    const first = await onActive();
    const standby = cluster.nodes.find((node) => node !== first.node) ?? assert.fail();
    assert.equal(
      (await cluster.settle(cluster.call(standby, 'read', 'sys/events/subscribe/*'))).by,
      first.node.name,
    );
    await cluster.settle(cluster.ask(first.node, 'update', 'sys/step-down'));
    const second = await onActive();
    assert.deepEqual(await first.all.news(), ['node/step-down sys/leader', 'end unavailable']);
    cluster.leases.cut.add(second.node.name);
    await cluster.until('it ends', () => second.all.ending?.kind === 'unavailable');
    const third = await onActive();
    await cluster.settle(cluster.ask(third.node, 'update', 'sys/seal'));
    assert.deepEqual(await third.all.news(), ['node/sealed sys/leader', 'end unavailable']);
    await cluster.close();
  });
});

describe('catch-up', () => {
  const OPERATOR = { headers: { 'user-agent': 'vso/1.4.1' } };
  const asking = (kind: string) => ({ headers: { ...OPERATOR.headers, 'x-holdfast-catch-up': kind } });

  async function fill(site: Site, count: number): Promise<void> {
    const prefix = `shared/logical/${(await site.read('sys/mounts/old')).text('data.uuid')}/v1/many/`;
    for (let from = 0; from < count; from += 100)
      await site.vault.core.store.transact(async (tx) => {
        for (let n = from; n < from + 100; n++) putJson(tx, prefix + n, {});
      });
  }

  test('only the Vault Secrets Operator and clients that ask get it', async () => {
    const { listen, put, clock } = await setUp();
    await put('kv/data/x', 'kv/data/x', 'old/y');
    const [operator, proxy] = [await listen('kv*', OPERATOR), await listen('kv*', asking('versions'))];
    const others = [
      await listen('kv*', { headers: { 'user-agent': 'Go-http-client/1.1' }, query: ALL_NAMESPACES }),
      await listen('kv*', asking('none')),
      await listen('database/*', OPERATOR),
    ];
    await assert.rejects(listen('kv*', asking('yes')), /400.*must be/);
    await clock.advance(100);
    assert.deepEqual(await operator.news(), ['kv-v1/write old/y', 'kv-v2/data-write kv/data/x']);
    assert.partialDeepStrictEqual(operator.events[0]?.metadata, { catch_up: 'true', modified: 'true' });
    assert.deepEqual(await proxy.news(), ['kv-v1/write old/y', 'kv-v2/undelete kv/undelete/x']);
    assert.match(proxy.events[1]?.metadata['undeleted_versions'] ?? '', /^\[1,2,3,.*,102\]$/);
    for (const one of others) assert.deepEqual(await one.news(), []);
  });

  test('a subscriber gets it once for exactly the secrets whose writes it would see', async () => {
    const { a, listen, put, tokenWith, clock } = await setUp('t', 't/sub', 'tt');
    await a.write('sys/mounts/kv2', { type: 'kv-v2' });
    const policies = [
      ...[
        ['kv/data/a'],
        ['kv/data/a', 'kv/data/a*', 'kv/data/ab', 'kv/+/a/b'],
        ['+/data/+/b'],
        ['kv*'],
        ['old/c', 'old//a', 'old/../*', 'old/', 'old/\\u0000*', 'old/\ud800', `old/${'x'.repeat(9000)}*`],
        ['kv/da*'],
        ['old/+', 't/kv/data/a/*'],
        ['t/*', 'gone/*'],
      ].map((paths) => eventPolicy(paths)),
      eventPolicy(['*'], 'kv-v1/*'),
      `${eventPolicy(['kv/*'])}path "kv/data/a/*" { capabilities = ["deny"] }`,
    ];
    const tenant = {
      token: await tokenWith('all', eventPolicy(['*']), {}, 't/'),
      path: 't/sys/events/subscribe/*',
    };
    const listener = { statusEndpointsDisabled: false, unauthenticatedMetrics: false, chroot: 't/' };
    const requests: Partial<Request>[] = [
      {},
      tenant,
      { ...tenant, query: ALL_NAMESPACES },
      { listener, query: ALL_NAMESPACES },
      { query: { filter: ['data_path != "old/a"'] } },
      { query: { filter: ['data_path == "old/a" or data_path == "t/kv/data/a" or data_path == ""'] } },
      { ...tenant, query: { filter: ['data_path == "kv/data/a/b"'] } },
      { path: 'sys/events/subscribe/kv-v1/*' },
      { token: await tokenWith('below', eventPolicy(['kv/*', 't/kv/*'])) },
    ];
    for (const [n, policy] of policies.entries())
      requests.push({ token: await tokenWith(`p${n}`, policy), query: ALL_NAMESPACES });
    const live = [];
    for (const request of requests) live.push({ request, early: await listen('kv*', request) });
    for (const folder of ['old', 'kv/data', 'kv2/data', 't/kv/data', 't/sub/kv/data', 'tt/kv/data'])
      await put(...['a', 'ab', 'a/b', 'c'].map((name) => `${folder}/${name}`));
    for (const { request, early } of live) {
      const late = await listen('kv*', { ...request, ...OPERATOR });
      await clock.advance(20);
      assert.notEqual(early.events.length, 0);
      assert.deepEqual((await late.news()).sort(), (await early.news()).sort());
    }
    await a.write('sys/namespaces/api-lock/lock/t');
    const above = await listen('kv*', { ...OPERATOR, query: ALL_NAMESPACES });
    await clock.advance(20);
    assert.deepEqual(new Set(above.events.map(({ namespace }) => namespace)), new Set(['', 'tt/']));
  });

  test('it covers an upgraded mount and a recovered one', async () => {
    const { world, a, listen, put, clock } = await setUp();
    await put('kv/data/x', 'old/x');
    const snapshot = await world.snapshot(a);
    await world.remove(a, 'sys/mounts/kv');
    await snapshot.recover('kv/');
    await a.write('sys/mounts/old/tune', { options: { version: '2' } });
    const operator = await listen('kv*', OPERATOR);
    await clock.advance(20);
    assert.deepEqual(await operator.news(), ['kv-v2/data-write kv/data/x', 'kv-v2/data-write old/data/x']);
  });

  test('broad policies share a rate and have a limit, and hold up neither events nor another tenant', async () => {
    const { world, a, listen, put, tokenWith, clock } = await setUp();
    await fill(a, CATCH_UP_SECRETS_MAX + 100);
    await put('old/team/x');
    const broad = await listen('kv*', OPERATOR);
    const more = await Promise.all(Array.from({ length: 20 }, () => listen('kv*', OPERATOR)));
    const token = await tokenWith('p', eventPolicy(['old/team/*']), { no_parent: true });
    const narrow = await listen('kv*', { ...OPERATOR, token });
    await clock.advance(50);
    assert.deepEqual(await narrow.news(), ['kv-v1/write old/team/x']);
    await put('old/now');
    assert.ok((await broad.news()).includes('kv-v1/write old/now'));
    await clock.advance(100);
    assert.ok(
      new Set([broad, ...more].flatMap(({ events }) => events)).size < CATCH_UP_SECRETS_PER_SECOND_MAX / 4,
    );
    for (const one of more) one.stop();
    await clock.advance(3000);
    assert.deepEqual([broad.events.length, broad.ending], [CATCH_UP_SECRETS_MAX + 1, undefined]);
    assert.equal(
      world.env.log.lines.filter(({ message }) => /catch-up is incomplete/.test(message)).length,
      1,
    );
    const filtered = await listen('kv*', { ...OPERATOR, query: { filter: ['data_path == "old/team/x"'] } });
    await clock.advance(20);
    assert.deepEqual(await filtered.news(), ['kv-v1/write old/team/x'], 'a filter spares the scan');
    const sparse = await listen('kv*', {
      ...OPERATOR,
      token: await tokenWith('q', eventPolicy(['old/+/x'])),
    });
    await clock.advance(3000);
    assert.deepEqual(await sparse.news(), ['kv-v1/write old/team/x'], 'hidden secrets do not count');
  });

  test('it waits for a client that does not read, and stops when the policy changes', async () => {
    const { a, tokenWith, clock } = await setUp();
    await fill(a, 300);
    const token = await tokenWith('p', eventPolicy(['old/*']));
    const request = testRequest({ operation: 'read', path: 'sys/events/subscribe/kv*', token, ...OPERATOR });
    const unread: unknown[] = [];
    (await a.vault.handle(request)).subscription?.open({
      take: (event) => unread.push(event),
      end() {},
      isBehind: () => unread.length > 0,
    });
    const read = () => clock.advance(1000).then(() => unread.splice(0).length);
    assert.deepEqual([await read(), await read()], [64, 64]);
    await a.write('sys/policy/p', { policy: eventPolicy(['kv/*']) });
    assert.equal(await read(), 0);
  });

  test('the latest changes come first, also after a restart and a promotion', async () => {
    const { sites, a, b, clock } = await Sites.pair();
    await a.write('sys/mounts/old', { type: 'kv' });
    await fill(a, 1500);
    await at(sites, a).put('kv/data/z', 'old/many/700', 'old/gone');
    await a.send('delete', 'old/gone');
    await sites.inSync(a, b);
    await b.restart();
    await b.write('sys/unseal', { key: a.keys.unseal });
    await sites.settle(b.operate('promote', { force: true }));
    for (const latest of ['old/many/700', 'old/many/5']) {
      const operator = await at(sites, b).listen('kv*', OPERATOR);
      await clock.advance(1000);
      const paths = operator.events.map(({ metadata }) => metadata['path']);
      assert.deepEqual([paths[0], paths.length, new Set(paths).size], [latest, 1501, 1501]);
      assert.ok(paths.slice(0, 64).includes('kv/data/z'));
      await b.write('old/many/5', SECRET);
    }
  });

  test('equal subscriptions share a walk, which outlasts those that close or do not read', async () => {
    const { a, tokenWith, clock } = await setUp();
    await fill(a, 300);
    const token = await tokenWith('p', eventPolicy(['old/*']));
    const other = await tokenWith('q', eventPolicy(['old/many/7']));
    const asked = { operation: 'read', path: 'sys/events/subscribe/kv*', token, ...OPERATOR } as const;
    const requests = [{}, {}, {}, {}, { token: other }, { path: 'sys/events/subscribe/kv-v2*' }];
    const answers = await Promise.all(
      requests.map((one) => a.vault.handle(testRequest({ ...asked, ...one }))),
    );
    const ids = answers.map((): string[] => []);
    let stuck = 1;
    const [stopFirst] = answers.map(({ subscription }, n) =>
      subscription?.open({ take: ({ id }) => ids[n]?.push(id), end() {}, isBehind: () => n === stuck }),
    );
    stopFirst?.();
    await clock.advance(3000);
    assert.deepEqual(
      ids.map(({ length }) => length),
      [0, 0, 300, 300, 1, 0],
    );
    assert.deepEqual(ids[2], ids[3]);
    stuck = -1;
    await clock.advance(1000);
    assert.equal(ids[1]?.length, 300);
  });

  test('a DR secondary refuses it, and reports its promotion afterwards', async () => {
    const { sites, a, b, clock } = await Sites.pair();
    await a.write('kv/data/x', SECRET);
    const token = await at(sites, a).tokenWith('app', eventPolicy(['kv/*']));
    await sites.inSync(a, b);
    const { listen } = at(sites, b);
    await assert.rejects(listen('kv*', OPERATOR), /secondary/);
    await sites.settle(b.operate('promote', { force: true }));
    const [asked, plain] = [await listen('*/promoted', asking('latest')), await listen('*/promoted')];
    const app = await listen('*', { ...OPERATOR, token });
    await clock.advance(20);
    assert.deepEqual(
      [await asked.news(), await plain.news(), await app.news()],
      [[`replication/dr/promoted ${DR}/status`], [], ['kv-v2/data-write kv/data/x']],
    );
  });
});
