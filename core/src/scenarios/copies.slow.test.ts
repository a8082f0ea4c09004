/** A restored or imported copy leaves its original alone, until an operator says that it replaces it (R62). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../base/bytes.ts';
import { unreachableOutside } from '../base/testing/outside.ts';
import { type Snapshot, snapshotOf } from '../replication/testing/snapshot.ts';
import { AclServer, CONNECTION } from '../testing/backends/database.ts';
import { storingEdge } from '../testing/backup-edge.ts';
import { firstSet } from '../testing/put-back.ts';
import { restoreOn } from '../testing/restore.ts';
import { DR, type Site, Sites } from '../testing/sites.ts';
import { tokenOf } from '../testing/tokens.ts';
import { witnessedPair } from '../testing/witnessed-pair.ts';

const PLAIN = { policies: ['default'] };
const copyOf = async (site: Site) => (await site.read('sys/seal-status')).at('copy');
const isFenced = (site: Site) => site.vault.core.replication.fenced();
const replace = (sites: Sites, site: Site) => sites.settle(site.send('update', `${DR}/replace-original`));

const restore = (sites: Sites, site: Site, snapshot: Snapshot, replacesOriginal = false) =>
  sites.settle(restoreOn(site, snapshot, { force: true, replacesOriginal }));

async function unseal(sites: Sites, site: Site): Promise<void> {
  await sites.settle(site.write('sys/unseal', { key: site.keys.unseal }));
  await sites.env.clock.advance(3000);
}

/** Restores a snapshot of `from` on a new server, which reaches none of `apart`. */
async function spareOf(sites: Sites, from: Site, apart: readonly Site[], replacesOriginal = false) {
  const snapshot = await snapshotOf(from.vault.core);
  const spare = await sites.add('c');
  for (const { address } of apart) sites.network.cut(spare.address, address);
  await restore(sites, spare, snapshot, replacesOriginal);
  spare.keys = from.keys;
  await unseal(sites, spare);
  const meet = async () => {
    for (const { address } of apart) sites.network.heal(spare.address, address);
    await sites.env.clock.advance(20_000);
  };
  return { spare, snapshot, meet };
}

for (const role of ['primary', 'secondary'] as const)
  test(`the copy of a ${role} fences nobody, also after a restart and a second restore`, async () => {
    const { sites, a, b } = await Sites.pair();
    const { spare, snapshot, meet } = await spareOf(sites, role === 'primary' ? a : b, [a, b]);
    if (role === 'secondary') await sites.settle(spare.operate('promote'));
    await sites.settle(spare.write('kv/data/test', { data: { v: 1 } }));
    await meet();
    await sites.settle(spare.restart());
    await unseal(sites, spare);
    await restore(sites, spare, snapshot);
    await meet();
    assert.deepEqual([isFenced(a), await copyOf(a), await copyOf(spare)], [false, undefined, 'cluster']);
    await sites.settle(a.write('kv/data/later', { data: { v: 2 } }));
    await sites.inSync(a, b);
  });

test('a copy replaces its original only when that has stopped, and then fences it', async () => {
  const { sites, a, b } = await Sites.pair();
  const { spare, meet } = await spareOf(sites, a, [a, b]);
  await meet();
  const refused = await replace(sites, spare);
  assert.match(refused.text('errors'), /the original still runs/);
  assert.deepEqual([isFenced(a), await copyOf(spare)], [false, 'cluster']);
  sites.network.cut(spare.address, a.address);
  assert.equal((await replace(sites, spare)).at('data.was_copy'), true);
  assert.equal((await replace(sites, spare)).at('data.was_copy'), false);
  await meet();
  assert.deepEqual([isFenced(a), await copyOf(spare)], [true, undefined]);
  assert.ok(!spare.vault.core.barrier.ledger.features().includes('local-copy'));
});

test('a restore that says that it replaces the original makes no copy', async () => {
  const { sites, a, b } = await Sites.pair();
  const { spare, meet } = await spareOf(sites, a, [a, b], true);
  await meet();
  assert.deepEqual([isFenced(a), await copyOf(spare)], [true, undefined]);
});

test('a replacement and an original that was only cut off lose no acknowledged write, and one of them serves', async () => {
  const { sites, a, b } = await Sites.pair();
  const { spare, meet } = await spareOf(sites, a, [a, b], true);
  await sites.settle(a.write('kv/data/original', { data: { v: 1 } }));
  await sites.settle(spare.write('kv/data/replacement', { data: { v: 2 } }));
  await meet();
  assert.deepEqual([isFenced(a), isFenced(spare)], [true, false]);
  await sites.rejoin(spare, a);
  await sites.settle(spare.write(await firstSet(spare), { all: true }));
  await sites.rejoin(spare, b);
  const values = ['original', 'replacement'].map(async (name) =>
    (await spare.read(`kv/data/${name}`)).at('data.data.v'),
  );
  assert.deepEqual(await Promise.all(values), [1, 2]);
});

type Pair = Awaited<ReturnType<typeof Sites.pair>>;

/** Each returns a copy that serves beside production, and reaches it. */
const REHEARSALS: Readonly<Record<string, (pair: Pair) => Promise<Site>>> = {
  async 'a copy that was fenced and detached'({ sites, a }) {
    const { spare } = await spareOf(sites, a, []);
    await sites.settle(spare.write(`${DR}/primary/disable`, { force: true }));
    return spare;
  },
  async 'a replacement that was fenced and detached'({ sites, a }) {
    const { spare } = await spareOf(sites, a, [], true);
    await sites.settle(spare.write(`${DR}/primary/disable`, { force: true }));
    return spare;
  },
  async 'a copy that served and was detached'({ sites, a, b }) {
    const { spare, meet } = await spareOf(sites, a, [a, b]);
    await sites.settle(spare.write(`${DR}/primary/disable`));
    await meet();
    return spare;
  },
  async 'a detached copy whose original has failed over'({ sites, a, b }) {
    const { spare } = await spareOf(sites, a, []);
    await sites.settle(spare.write(`${DR}/primary/disable`, { force: true }));
    await sites.settle(a.vault.close());
    await sites.settle(b.operate('promote'));
    return spare;
  },
  async 'the promoted copy of a secondary'({ sites, a, b }) {
    const { spare, meet } = await spareOf(sites, b, [a, b]);
    await sites.settle(spare.operate('promote'));
    await meet();
    return spare;
  },
  async 'a secondary that has left'({ sites, b }) {
    await sites.settle(b.operate('disable'));
    return b;
  },
  async 'a former primary that has left'({ sites, a, b }) {
    await sites.settle(b.operate('promote'));
    await sites.until('a is fenced', () => isFenced(a));
    await sites.settle(a.write(`${DR}/primary/disable`, { force: true }));
    return a;
  },
};

for (const [name, rehearse] of Object.entries(REHEARSALS))
  test(`${name} replaces nothing while production answers`, async () => {
    const pair = await Sites.pair();
    const { sites, a, b } = pair;
    const copy = await rehearse(pair);
    await sites.settle(copy.restart());
    await unseal(sites, copy);
    assert.match((await replace(sites, copy)).text('errors'), /the original still runs at [ab]\.test/);
    await assert.rejects(restore(sites, copy, await snapshotOf(copy.vault.core), true), /still runs/);
    assert.equal(await copyOf(copy), 'cluster');
    for (const site of [a, b].filter((one) => one !== copy)) sites.network.cut(copy.address, site.address);
    assert.equal((await replace(sites, copy)).at('data.was_copy'), true);
  });

test('the copy of a cluster without replication asks its API, and does not mistake itself for the original', async () => {
  const sites = new Sites();
  let atAddress: Site | undefined;
  sites.outside = {
    ...unreachableOutside,
    async http({ url }) {
      const { host, pathname } = new URL(url);
      assert.equal(host, 'a.test:8200');
      const { status, json } = await (atAddress ?? a).read(pathname.slice('/v1/'.length));
      return { status, headers: {}, body: utf8(JSON.stringify(json)) };
    },
  };
  const a = await sites.add('a');
  const { spare } = await spareOf(sites, a, []);
  assert.match((await replace(sites, spare)).text('errors'), /still runs at https:\/\/a\.test:8200/);
  atAddress = spare;
  assert.equal((await replace(sites, spare)).at('data.was_copy'), true);
});

for (const role of ['secondary', 'former primary'] as const)
  test(`when a ${role} that has left rejoins, only its revocations from before count`, async () => {
    const { sites, a, b, clock } = await Sites.pair();
    const token = await tokenOf(a, PLAIN);
    await sites.part(a, b);
    const [left, primary] = role === 'secondary' ? [b, a] : [a, b];
    await sites.settle(b.operate(role === 'secondary' ? 'disable' : 'promote'));
    await sites.settle(left.write('auth/token/revoke', { token }));
    await sites.settle(left.write('kv/data/test', { data: { v: 1 } }));
    sites.network.heal(a.address, b.address);
    if (left === a) {
      await sites.until('a is fenced', () => isFenced(a));
      await sites.settle(a.write(`${DR}/primary/disable`, { force: true }));
    } else await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'b' }));
    await sites.enable(primary, left);
    await clock.advance(20_000);
    assert.equal((await left.vault.core.replication.strandedSets()).length, 1);
    assert.equal(
      (await primary.send('update', 'auth/token/lookup', { token })).status,
      left === a ? 403 : 200,
    );
  });

const lives = async (site: Site, token: string) =>
  (await site.send('update', 'auth/token/lookup', { token })).status === 200;
const unapplied = async (site: Site) =>
  (await site.read(`${DR}/put-back`)).at('data.sets.0.unapplied_revocations');

async function drop(sites: Sites, keeper: Site) {
  const [set] = await keeper.vault.core.replication.strandedSets();
  await keeper.vault.core.replication.storeOperationToken('hvs.operator');
  return sites.settle(keeper.send('delete', `${DR}/secondary/stranded/${set?.id}`, {}, 'hvs.operator'));
}

test('what a cluster revoked after it left holds back its set, until an operator repeats it or puts it back', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const token = await tokenOf(a, PLAIN);
  const accessor = (await a.write('auth/token/lookup', { token })).text('data.accessor');
  await a.write('sys/policies/acl/app', { policy: 'path "kv/*" { capabilities = ["read"] }' });
  await sites.part(a, b);
  await sites.settle(b.operate('disable'));
  await sites.settle(b.write('auth/token/revoke', { token }));
  await sites.settle(b.send('delete', 'sys/policies/acl/app'));
  await sites.settle(b.write('kv/data/test', { data: { v: 1 } }));
  sites.network.heal(a.address, b.address);
  await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'b' }));
  await sites.enable(a, b);
  await clock.advance(20_000);
  assert.deepEqual(await unapplied(a), [
    `token ${accessor} at auth/token/create`,
    'policy at sys/policies/acl/app',
  ]);
  assert.match((await drop(sites, b)).text('errors'), /a revocation that is not applied.*repeat/);
  await sites.settle(a.write('auth/token/revoke-accessor', { accessor }));
  await sites.settle(a.write(await firstSet(a), { paths: ['sys/policies/acl/app'] }));
  assert.deepEqual(await unapplied(a), []);
  assert.equal((await drop(sites, b)).status, 204);
});

for (const role of ['secondary', 'former primary'] as const)
  test(`of a ${role} that left with lost writes, only what was revoked before that is applied`, async () => {
    const { sites, a, b, clock } = await Sites.pair();
    const c = await sites.add('c');
    await sites.enable(a, c);
    await a.write('sys/auth/userpass', { type: 'userpass' });
    await a.write('sys/auth/approle', { type: 'approle' });
    const restrict = async (site: Site, password: string, ...paths: string[]) => {
      await sites.settle(site.write('auth/userpass/users/ann', { password }));
      await sites.settle(site.write('auth/approle/role/app', { role_id: password }));
      const rules = paths.map((path) => `path "kv/${path}" { capabilities = ["read"] }`);
      await sites.settle(site.write('sys/policies/acl/app', { policy: rules.join('\n') }));
    };
    await restrict(a, 'first', 'x', 'y', 'z');
    const [lost, rehearsed] = [await tokenOf(a, PLAIN), await tokenOf(a, PLAIN)];
    await sites.part(a, c);
    await sites.settle(a.write('auth/token/revoke', { token: lost }));
    await restrict(a, 'second', 'x', 'y');
    await sites.inSync(a, b);
    const left = role === 'secondary' ? b : a;
    if (left === b) await sites.settle(b.operate('disable'));
    await sites.settle((left === b ? a : b).vault.close());
    await sites.settle(c.operate('promote'));
    if (left === a) {
      sites.network.heal(a.address, c.address);
      await sites.until('a is fenced', () => isFenced(a));
      await sites.settle(a.write(`${DR}/primary/disable`, { force: true }));
    }
    await sites.settle(left.write('auth/token/revoke', { token: rehearsed }));
    await restrict(left, 'third', 'x');
    await sites.enable(c, left);
    await clock.advance(20_000);
    assert.deepEqual([await lives(c, lost), await lives(c, rehearsed)], [false, true]);
    await sites.settle(c.write('auth/userpass/login/ann', { password: 'second' }));
    assert.match(
      String(await unapplied(c)),
      /^token \S+ at auth\/token\/create,password at auth\/userpass\/users\/ann,role-id at auth\/approle\/role\/app,policy at sys\/policies\/acl\/app$/,
    );
    await sites.settle(c.write('auth/token/revoke', { token: rehearsed }));
    assert.match((await drop(sites, left)).text('errors'), /revocations? that (is|are) not applied/);
    await sites.settle(c.write(await firstSet(c), { all: true }));
    await sites.settle(c.write('auth/userpass/login/ann', { password: 'third' }));
    assert.deepEqual(await unapplied(c), []);
  });

test("the original repeats none of a rehearsal's revocations when the copy rejoins it", async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const token = await tokenOf(a, PLAIN);
  const { spare } = await spareOf(sites, a, [a, b]);
  await sites.settle(spare.write('auth/token/revoke', { token }));
  await sites.settle(spare.write('kv/data/test', { data: { v: 1 } }));
  await sites.rejoin(a, spare);
  await clock.advance(20_000);
  assert.equal((await spare.vault.core.replication.strandedSets()).length, 1);
  assert.equal((await a.send('update', 'auth/token/lookup', { token })).status, 200);
  assert.deepEqual(await unapplied(a), []);
});

for (const [replacesOriginal, branch] of [
  [false, 'rehearsal'],
  [true, 'copy'],
] as const)
  test(`a restored cluster without replication or backups opens an epoch of the branch ${branch}`, async () => {
    const sites = new Sites();
    const { spare } = await spareOf(sites, await sites.add('a'), [], replacesOriginal);
    assert.equal(spare.vault.core.barrier.ledger.epochs().at(-1)?.branch, branch);
  });

test('a copy can have a DR secondary, which is a copy too after its promotion', async () => {
  const { sites, a, b } = await Sites.pair();
  const { spare, meet } = await spareOf(sites, a, [a, b]);
  const d = await sites.add('d');
  await sites.enable(spare, d);
  await sites.settle(d.operate('promote'));
  await meet();
  assert.deepEqual([isFenced(a), isFenced(spare), await copyOf(d)], [false, true, 'cluster']);
});

test("the promoted copy of an armed secondary leaves the original's record at the witness", async () => {
  const pair = await witnessedPair();
  const { sites, a, b } = pair;
  const { spare } = await spareOf(sites, b, [a, b]);
  await assert.rejects(sites.settle(spare.operate('promote', { force: true })), /copy of another cluster/);
  await sites.settle(spare.operate('promote', { force: true, without_witness: true }));
  await pair.pass(20_000);
  assert.equal(a.vault.core.replication.witness.view().armed, true);
  assert.equal(await pair.write(a), 200);
});

test('a copy runs its hooks only once it has replaced the original', async () => {
  const sites = new Sites();
  const events: string[] = [];
  const run = async () => ({ error: null, output: String(events.push('dr.promote')) });
  sites.hookEdgeOf = (site) => ({
    hooks: site === 'c' ? [{ name: 'dns', type: 'exec', events: ['dr.promote'], run }] : [],
  });
  const { a, b, clock } = await Sites.pair({}, sites);
  const { spare } = await spareOf(sites, a, [a, b]);
  await clock.advance(20_000);
  assert.deepEqual([...events], []);
  await replace(sites, spare);
  await clock.advance(5000);
  assert.deepEqual(events, ['dr.promote']);
});

/** A cluster with a static role of a minute, and a role whose users live that long. */
async function withDatabase() {
  const [sites, server] = [new Sites(), new AclServer()];
  sites.outside = { ...unreachableOutside, databases: server };
  const a = await sites.add('a');
  await a.write('sys/mounts/db', { type: 'database' });
  await sites.settle(a.write('db/config/cache', CONNECTION));
  await a.write('db/roles/reader', { db_name: 'cache', default_ttl: 60 });
  await sites.settle(
    a.write('db/static-roles/app', { db_name: 'cache', username: 'app', rotation_period: 60 }),
  );
  return { sites, server, a, clock: sites.env.clock };
}

test("a copy rotates and revokes none of the original's credentials, but manages its own", async () => {
  const { sites, server, a, clock } = await withDatabase();
  const [expiring, revoked] = [
    await sites.settle(a.read('db/creds/reader')),
    await sites.settle(a.read('db/creds/reader')),
  ];
  const { spare } = await spareOf(sites, a, []);
  await sites.settle(a.vault.close());
  const before = new Map(server.users);
  const own = await sites.settle(spare.read('db/creds/reader'));
  assert.ok(server.users.has(own.text('data.username')));
  for (const path of ['db/rotate-root/cache', 'db/rotate-role/app'])
    assert.match((await sites.settle(spare.send('update', path))).text('errors'), /replace-original/);
  await sites.settle(spare.send('update', 'sys/leases/revoke', { lease_id: revoked.text('lease_id') }));
  await clock.advance(200_000);
  const read = await sites.settle(spare.read('db/static-creds/app'));
  assert.ok(server.letsIn({ username: 'app', password: read.text('data.password') }));
  assert.deepEqual(server.users, before);

  await replace(sites, spare);
  await clock.advance(10_000);
  for (const lease of [expiring, revoked]) assert.ok(!server.users.has(lease.text('data.username')));
  assert.notEqual(server.users.get('app'), before.get('app'));
  const rotated = await sites.settle(spare.read('db/static-creds/app'));
  assert.ok(server.letsIn({ username: 'app', password: rotated.text('data.password') }));
});

test("a secondary that leaves rotates and revokes none of its primary's credentials", async () => {
  const { sites, server, a, clock } = await withDatabase();
  await sites.settle(a.read('db/creds/reader'));
  await a.write(`${DR}/primary/enable`);
  const b = await sites.add('b');
  await sites.enable(a, b);
  await sites.settle(b.operate('disable'));
  assert.equal(await copyOf(b), 'cluster');
  await sites.settle(a.vault.close());
  const before = new Map(server.users);
  await clock.advance(200_000);
  assert.deepEqual(server.users, before);
  await replace(sites, b);
  await clock.advance(10_000);
  assert.notEqual(server.users.get('app'), before.get('app'));
  assert.equal(server.users.size, before.size - 1);
});

test("a copy that restores a newer snapshot leaves the original's later leases alone too", async () => {
  const { sites, server, a, clock } = await withDatabase();
  const { spare } = await spareOf(sites, a, []);
  const later = await sites.settle(a.read('db/creds/reader'));
  const snapshot = await snapshotOf(a.vault.core);
  await sites.settle(a.vault.close());
  await restore(sites, spare, snapshot);
  await clock.advance(100_000);
  assert.deepEqual([await copyOf(spare), server.users.has(later.text('data.username'))], ['cluster', true]);
});

for (const end of ['replaces the source', 'disables the mount'] as const)
  test(`an imported mount rotates nothing until its cluster ${end}, while the others do`, async () => {
    const { sites, server, a, clock } = await withDatabase();
    server.users.set('imported', 'of the source');
    await a.write('sys/mounts/theirs', { type: 'database' });
    await a.write('sys/import/accessor', { mount: 'theirs', accessor: 'database_0a1b2c3d' });
    await sites.settle(a.write('theirs/config/cache', CONNECTION));
    const role = { db_name: 'cache', username: 'imported', rotation_period: 60, password: 'held' };
    await sites.settle(a.write('theirs/static-roles/app', { ...role, skip_import_rotation: true }));
    await sites.settle(a.restart());
    await unseal(sites, a);
    const own = server.users.get('app');
    await clock.advance(130_000);
    assert.deepEqual([server.users.get('imported'), await copyOf(a)], ['of the source', 'mounts']);
    assert.notEqual(server.users.get('app'), own);
    await (end === 'replaces the source'
      ? replace(sites, a)
      : sites.settle(a.send('delete', 'sys/mounts/theirs')));
    await clock.advance(10_000);
    assert.equal(await copyOf(a), undefined);
    assert.equal(server.users.get('imported') === 'of the source', end === 'disables the mount');
  });

test("a copy neither writes nor prunes the original's backups, but takes its own elsewhere", async () => {
  const sites = new Sites();
  const folders = new Map<string, Map<string, number>>();
  sites.backupEdge = storingEdge((prefix) => folders.getOrInsert(prefix, new Map()));
  const configure = (site: Site, name: string, path_prefix: string) =>
    sites.settle(
      site.send('update', `${DR}/backup/config/${name}`, {
        storage_type: 'local',
        path_prefix,
        verify_interval: 0,
        interval: 60,
        retain: 1,
      }),
    );
  const namesIn = (folder: string) => [...(folders.get(folder)?.keys() ?? [])];
  const a = await sites.add('a');
  assert.equal((await configure(a, 'main', '/production')).text('errors'), 'undefined');
  await sites.env.clock.advance(5000);
  const { spare } = await spareOf(sites, a, []);
  await configure(a, 'later', '/later');
  await sites.env.clock.advance(5000);
  const newer = await snapshotOf(a.vault.core);
  await sites.settle(a.vault.close());
  const [before, later] = [namesIn('/production'), namesIn('/later')];
  assert.notDeepEqual(before, []);
  assert.match((await configure(spare, 'main', '/production')).text('errors'), /replace-original/);
  await configure(spare, 'own', '/rehearsal');
  await restore(sites, spare, newer);
  await sites.env.clock.advance(200_000);
  assert.deepEqual([namesIn('/production'), namesIn('/later')], [before, later]);
  assert.notDeepEqual(namesIn('/rehearsal'), []);
  await replace(sites, spare);
  await sites.env.clock.advance(70_000);
  assert.notDeepEqual(namesIn('/production'), before);
});
