import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Check } from '@holdfast/api/failover';
import { unreachableOutside } from '../base/testing/outside.ts';
import type { Json } from '../model/logical/request.ts';
import { fileOf, snapshotOf } from '../replication/testing/snapshot.ts';
import { World } from '../replication/testing/world.ts';
import { CachingPlugin, mountAcme } from '../testing/backends/caching-plugin.ts';
import { AcmeDatabase, EXTERNAL_CONNECTION } from '../testing/backends/database-plugin.ts';
import { firstSet, overwrite } from '../testing/put-back.ts';
import { RecoveryWorld } from '../testing/recovery.ts';
import { SeveralNodes } from '../testing/several-nodes.ts';
import { DR, type Site, Sites } from '../testing/sites.ts';
import { isPrimary, witnessedPair } from '../testing/witnessed-pair.ts';

const leaseOf = async (site: Site, path: string) => ({ lease_id: (await site.read(path)).text('lease_id') });

const seal = () => assert.fail('a restore in place does not seal');

function hosts() {
  const [sites, plugin] = [new RecoveryWorld(), new CachingPlugin()];
  const [ofA, ofB] = [plugin.install(), plugin.install()];
  sites.pluginsOf = (name) => (name === 'a' ? ofA : ofB);
  return { sites, plugin, ofA, ofB };
}

async function pair() {
  const all = hosts();
  const { a, b, clock } = await Sites.pair({}, all.sites);
  await mountAcme(a);
  return { ...all, a, b, clock };
}

test('a DR secondary sets up no plugin, and has its data, leases and logins after a promotion', async () => {
  const { sites, plugin, a, b, ofA, ofB, clock } = await pair();
  for (const key of ['x', 'own/x']) await a.write(`acme/${key}`, { value: key });
  const lease = await leaseOf(a, 'acme/creds/app');
  const token = (await a.write('auth/acme/login', { name: 'ann' })).text('auth.client_token');
  await clock.advance(10_000);
  await sites.settle(a.write(`${DR}/primary/demote`));
  assert.deepEqual([ofA.running.size, ofB.used], [0, []]);

  await sites.settle(b.operate('promote'));
  for (const key of ['x', 'own/x']) assert.equal((await b.read(`acme/${key}`)).at('data.value'), key);
  await b.write('auth/token/renew-self', {}, token);
  await b.write('sys/leases/revoke', lease);
  assert.equal(plugin.live.size, 0);
});

test('a missing binary stops neither an automatic failover nor an unseal, and leases wait for it', async () => {
  const { sites, plugin, ofB } = hosts();
  ofB.files.clear();
  const { a, b, isolate, restart, write, pass, armed } = await witnessedPair({}, sites);
  await mountAcme(a);
  const lease = await leaseOf(a, 'acme/creds/app');
  await pass(10_000);
  await armed();
  assert.match(
    JSON.stringify((await b.read(`${DR}/readiness`)).json),
    /acme is missing.*"can_take_over":true/,
  );
  isolate();
  await sites.until('promoted', () => isPrimary(b));
  await sites.settle(a.vault.close());
  await restart(b);
  await sites.until('it serves', async () => (await write(b)) === 200);
  assert.match((await b.read('acme/x')).text('errors'), /not in plugin_directory/);

  await b.write('sys/leases/revoke', { ...lease, sync: false });
  await pass(400_000);
  assert.equal(plugin.live.size, 1);
  plugin.install(ofB);
  await pass(400_000);
  assert.equal(plugin.live.size, 0);
});

test('readiness and the doctor name the standby nodes of both sites, and a silent node is unknown', async () => {
  const { env, network } = new World();
  const plugin = new CachingPlugin();
  const files = new Map(['a1', 'a2', 'b1', 'b2'].map((name) => [name, plugin.install()]));
  const ask = (site: SeveralNodes, path: string, body: Json = {}, token?: string) =>
    site.ask(site.active() ?? assert.fail(), 'update', path, body, token).then(({ json }) => json);
  const site = (prefix: string): SeveralNodes =>
    Object.assign(
      new SeveralNodes({
        env,
        prefix,
        network: (address) => network.at(address),
        unwrapAtPrimary: async ({ token }) =>
          (await ask(a, 'sys/wrapping/unwrap', {}, token))['data'] as Json,
      }),
      { edgesOf: (name: string) => ({ outside: { ...unreachableOutside, plugins: files.get(name) } }) },
    );
  const [a, b] = [site('a'), site('b')];
  await a.begin(2);
  await b.begin(1);
  await a.settle(ask(a, `${DR}/primary/enable`));
  await mountAcme({ write: (path, body) => ask(a, path, body) });
  const { token } = (await ask(a, `${DR}/primary/secondary-token`, { id: 'b' }))['wrap_info'] as Json;
  await b.settle(ask(b, `${DR}/secondary/enable`, { token }));
  await env.clock.advance(5000);
  b.keys = a.keys;
  const b2 = await b.start('b2');
  const found = async (of: SeveralNodes) => {
    await env.clock.advance(6000);
    const checks: readonly Check[] = (await of.active()?.vault.core.replication.readiness())?.checks ?? [];
    return checks
      .filter(({ name }) => name === 'plugins')
      .map(({ state, subject, reason }) => `${state} ${subject}: ${reason}`)
      .join('\n');
  };
  assert.match(await found(a), /^warn https:..b2.test:8200 of DR secondary b: .* unknown\.$/);
  await b.unseal(b2);
  assert.match(await found(a), /^go : Every node/);

  const standby = a.nodes.find((node) => node !== a.active()) ?? assert.fail();
  files.get(standby.name)?.files.delete('auth');
  files.get('b2')?.install('secret', { type: 'secret', setup: () => assert.fail() }, 'cd'.repeat(32));
  assert.match(
    await found(a),
    new RegExp(
      `^warn https://${standby.name}.*auth plugin acme is missing.\nwarn https://b2.*a checksum mismatch.$`,
    ),
  );
  assert.match(await found(b), /^warn https:..b2.*secret plugin acme has a checksum mismatch\.$/);
  const { checks } = await b.settle(b2.vault.core.replication.examineNode({ active: false, nodes: [] }));
  assert.match(checks.find(({ name }) => name === 'plugins')?.reason ?? '', /a checksum mismatch/);
  assert.deepEqual(
    [standby.name, 'b1', 'b2'].flatMap((name) => files.get(name)?.used),
    [],
  );

  await b.close();
  assert.match(await found(a), /warn DR secondary b: .* unknown/);
  await a.close();
});

test('lost leases are put back and can be revoked, and lost entries count as possible revocations', async () => {
  const { sites, plugin, a, b } = await pair();
  await a.write('acme/role', { value: 'wide' });
  const ended = await leaseOf(a, 'acme/creds/ended');
  await sites.part(a, b);
  await a.write('sys/leases/renew', ended);
  await a.write('sys/leases/revoke', await leaseOf(a, 'acme/creds/brief'));
  await a.read('acme/creds/lost');
  await a.read('acme/creds/kept');
  await a.send('delete', 'acme/role');
  await a.write('sys/mounts/new', { type: 'acme' });
  await a.write('new/own/x', { value: '1' });
  await a.read('new/creds/late');
  await sites.settle(b.operate('promote'));
  await b.write('sys/leases/revoke', ended);
  await sites.rejoin(b, a);

  const set = await firstSet(b);
  assert.match((await b.read(set)).text('data.unapplied_revocations'), /plugin at acme\/$/);
  for (const _ of ['the mount', 'its lease']) await b.write(set, { all: true });
  assert.equal((await b.read('new/own/x')).at('data.value'), '1');
  for (const prefix of ['acme/creds/lost', 'new'])
    await sites.settle(b.write(`sys/leases/revoke-prefix/${prefix}`));
  await sites.until('they are revoked', () => `${[...plugin.live]}` === 'creds/kept');

  await b.write(set, { all: true });
  assert.equal((await b.send('list', 'sys/leases/lookup/acme/creds/lost')).status, 404);
  await b.send('delete', 'acme/role');
  assert.deepEqual((await b.read(`${DR}/put-back`)).at('data.sets.0.unapplied_revocations'), []);
});

for (const [later, revivesCredentials, values] of [
  [undefined, false, [undefined, 'new', 'new']],
  ['disabled', false, [undefined, 'new', 'new']],
  [undefined, true, ['old', 'old', 'old']],
] as const)
  test(`a restore ${revivesCredentials ? 'that revives credentials undoes' : 'keeps'} the last state of a plugin${later ? ` whose mount was ${later}` : ''}`, async () => {
    const { sites, a } = await pair();
    const paths = ['acme/role', 'acme/password', 'acme/own/x'];
    for (const path of paths) await a.write(path, { value: 'old' });
    const file = fileOf(await sites.settle(snapshotOf(a.vault.core)));
    for (const path of paths) await a.write(path, { value: 'new' });
    await a.send('delete', 'acme/role');
    if (later) await sites.settle(a.send('delete', 'sys/mounts/acme'));
    await sites.settle(a.vault.core.replication.restore({ file, force: false, seal, revivesCredentials }));
    assert.deepEqual(
      await Promise.all(paths.map(async (path) => (await a.read(path)).at('data.value'))),
      values,
    );
  });

test("a restore is refused if it could keep a plugin's revocations only with another tenant's data", async () => {
  const { sites, a } = await pair();
  await a.write('acme/role', { value: 'old' });
  await a.write('sys/namespaces/shop');
  const file = fileOf(await sites.settle(snapshotOf(a.vault.core)));
  await sites.settle(a.write('sys/remount', { from: 'acme', to: 'shop/acme' }));
  await sites.until('it has moved', async () => (await a.read('shop/acme/role')).status === 200);
  await a.write('shop/acme/role', { value: 'theirs' });
  await assert.rejects(
    sites.settle(a.vault.core.replication.restore({ file, force: false, seal })),
    /another tenant's/,
  );
});

test("a database plugin's lost users can be dropped after the put-back, also one whose lease arrived without its name", async () => {
  const [sites, database] = [new Sites(), new AcmeDatabase()];
  sites.pluginsOf = () => database.plugins;
  const { a, b } = await Sites.pair({}, sites);
  await a.write('sys/plugins/catalog/database/acme', { command: 'acme', sha256: database.entry.sha256 });
  await a.write('sys/mounts/db', { type: 'database' });
  await a.write('db/config/shop', EXTERNAL_CONNECTION);
  await a.write('db/roles/reader', { db_name: 'shop' });
  await sites.inSync(a, b);
  database.afterChange = () => sites.network.cut(a.address, b.address);
  for (const _ of [1, 2]) await sites.settle(a.read('db/creds/reader'));
  await sites.settle(b.operate('promote'));
  assert.equal((await b.send('list', 'sys/leases/lookup/db/creds/reader')).at('data.keys.length'), 1);
  await sites.rejoin(b, a);
  const paths = (await b.read(await firstSet(b))).rows('data.writes', 'path');
  await overwrite(
    b,
    paths.filter((path) => path.startsWith('sys/leases/')),
  );
  await sites.settle(b.write('sys/leases/revoke-prefix/db'));
  await sites.until('both are dropped', () => `${[...database.users.keys()]}` === 'engine,app');
});

test('a connection that is put back without its catalog entry counts as a plugin in use', async () => {
  const [sites, { plugins, entry }] = [new Sites(), new AcmeDatabase()];
  sites.pluginsOf = () => plugins;
  const { a, b } = await Sites.pair({}, sites);
  await a.write('sys/mounts/db', { type: 'database' });
  await sites.part(a, b);
  await sites.settle(a.write('sys/plugins/catalog/database/acme', { command: 'acme', sha256: entry.sha256 }));
  await sites.settle(a.write('db/config/shop', EXTERNAL_CONNECTION));
  await sites.settle(b.operate('promote'));
  await sites.rejoin(b, a);
  await sites.settle(overwrite(b, ['db/config/shop']));
  assert.ok(b.vault.core.barrier.ledger.features().includes('plugins'));
});

test('the doctor names the plugins that are in use and not registered', async () => {
  const [sites, { plugins, entry }] = [new Sites(), new AcmeDatabase()];
  sites.pluginsOf = () => new CachingPlugin().install(plugins);
  const a = await sites.add('a');
  await mountAcme(a);
  await a.write('sys/plugins/catalog/database/acme', { command: 'acme', sha256: entry.sha256 });
  await a.write('sys/mounts/db', { type: 'database' });
  await a.write('db/config/shop', EXTERNAL_CONNECTION);
  for (const kind of ['auth', 'database']) await a.send('delete', `sys/plugins/catalog/${kind}/acme`);
  const rows = (await sites.settle(a.write(`${DR}/doctor/node`))).rows(
    'data.checks',
    'name',
    'state',
    'subject',
  );
  assert.deepEqual(
    rows.filter((row) => row.startsWith('plugins warn')),
    ['plugins warn auth acme', 'plugins warn database acme'],
  );
});

test('only entries below seal_wrap_storage are key material', async () => {
  const { sites, a, b } = await pair();
  await sites.part(a, b);
  await a.write('acme/plain', { value: '1' });
  assert.deepEqual(a.vault.core.replication.keys.unprotected(), []);
  await sites.settle(a.write('acme/keys/k', { value: '1' }));
  assert.deepEqual(a.vault.core.replication.keys.unprotected(), ['acme/']);
});

test('in synchronous mode a plugin can use its key only once the secondary has it', async () => {
  const { sites, a, b } = await pair();
  await sites.settle(a.write('sys/replication/performance/primary/enable'));
  await a.write('acme/plain', { value: '1' });
  await a.write('sys/mounts/acme/tune', { durability: 'remote:1' });
  await sites.inSync(a, b);
  sites.network.hold(a.address, b.address);
  const paths = ['acme/keys/k', 'acme/own/key'];
  for (const answer of await sites.settle(
    Promise.all(paths.map((path) => a.send('update', path, { value: '1' }))),
  ))
    assert.ok(answer.status >= 500);
  for (const path of paths) assert.match((await sites.settle(a.read(path))).text('errors'), /not confirmed/);
  assert.equal((await a.read('acme/plain')).status, 200);
  sites.network.release(a.address, b.address);
  await sites.inSync(a, b);
  for (const path of paths) assert.equal((await a.read(path)).status, 200);
});

test('a deleted mount is recovered in its last state, and a snapshot is neither served nor copied', async () => {
  const { sites, ofA } = hosts();
  const a = await sites.add('a');
  await mountAcme(a);
  for (const key of ['revoked', 'own/rotated']) await a.write(`acme/${key}`, { value: 'old' });
  const starts = ofA.started.length;
  const snapshot = await sites.snapshot(a);
  assert.equal((await snapshot.read('acme/revoked')).status, 400);
  assert.equal(ofA.started.length, starts);
  await assert.rejects(snapshot.recover('acme/', 'copy/'), /a copy of its plugin/);
  await a.send('delete', 'acme/revoked');
  await a.write('acme/own/rotated', { value: 'new' });
  await sites.remove(a, 'sys/mounts/acme');
  await snapshot.recover('acme/');
  assert.equal((await a.read('acme/revoked')).status, 404);
  assert.equal((await a.read('acme/own/rotated')).at('data.value'), 'new');

  await sites.remove(a, 'sys/mounts/acme');
  const { ledger } = a.vault.core.barrier;
  await ledger.truncateBefore(ledger.head().index);
  await assert.rejects(snapshot.recover('acme/'), /last state .* is unknown/);
  assert.doesNotMatch(JSON.stringify((await a.read('sys/mounts')).json), /acme/);
});

test('readiness and the report of a promotion tell used plugins from unused ones', async () => {
  const { sites, plugin, a, b, ofA, ofB, clock } = await pair();
  const spare = ofA.install('spare', { type: 'auth', setup: () => ({ handle: async () => ({}) }) });
  for (const digit of '12345') await a.write(`sys/plugins/catalog/auth/a${digit}`, spare);
  const shown = async (site: Site, path: string) => {
    await clock.advance(15_000);
    return JSON.stringify((await sites.settle(site.read(`${DR}/${path}`))).json);
  };
  assert.match(await shown(a, 'readiness'), /"Unused plugins cannot run[^"]*a1 is missing/);
  ofB.files.delete('secret');
  assert.match(
    await shown(b, 'readiness'),
    /in use cannot run on this node: the secret plugin acme is missing. Unused[^"]*5/,
  );
  await sites.settle(a.write(`${DR}/primary/demote`));
  await sites.settle(b.operate('promote'));
  assert.match(await shown(b, 'reports'), /Install the registered binaries[^"]*acme is missing/);
  plugin.install(ofB);
  assert.doesNotMatch(await shown(b, 'reports'), /Install the registered/);
});
