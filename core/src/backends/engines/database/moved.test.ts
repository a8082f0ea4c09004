/** A performance secondary drops its users after their mount has moved into a namespace. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DatabaseFailure, type Databases } from '../../../base/databases.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { loadProgress, storeProgress } from '../../../replication/performance/rows.ts';
import { Regions } from '../../../testing/regions.ts';
import { PERFORMANCE } from '../../../testing/sites.ts';

const names = ['same', 'changed'];

/** `sent` has what reached a socket of the server. */
async function world() {
  const regions = new Regions();
  const sent: string[] = [];
  const session: Databases['session'] = async (_lane, { isConfined, url }, _signal, work) => {
    if (isConfined) throw new DatabaseFailure('unreached', 'a mount in a namespace cannot use a Unix socket');
    return work(async (statement) => {
      sent.push(`${url} ${statement}`);
      return [];
    });
  };
  regions.outside = { ...regions.accounts, databases: { session } };
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await a.write('sys/namespaces/team');
  await a.write('sys/mounts/db', { type: 'database' });
  for (const name of names) {
    await a.write(`db/config/${name}`, {
      ...{ plugin_name: 'postgresql-database-plugin', connection_url: `host=/${name}`, allowed_roles: '*' },
      ...{ username: name, password: 'first', verify_connection: false },
    });
    await a.write(`db/roles/${name}`, {
      db_name: name,
      creation_statements: 'CREATE ROLE "{{name}}"',
      revocation_statements: 'DROP ROLE "{{name}}"',
    });
  }
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  return { regions, a, b, sent };
}

test("the server's socket serves the revocation, but no address or statement of the tenant", async () => {
  const { regions, a, b, sent } = await world();
  for (const name of names) assert.equal((await regions.settle(b.read(`db/creds/${name}`))).status, 200);
  regions.network.cut(a.address, b.address);
  await a.write('sys/remount', { from: 'db', to: 'team/db' });
  await a.write('team/db/roles/same', { revocation_statements: 'CREATE ROLE tenant' });
  await a.write('team/db/config/changed', { connection_url: 'host=/tenant', verify_connection: false });
  regions.network.heal(a.address, b.address);
  await regions.inStep(a, b);
  await regions.env.clock.advance(3000);
  assert.deepEqual((await b.send('list', 'sys/leases/lookup/db/creds/')).at('data.keys'), ['changed/']);
  assert.match(String(sent), /host=\/same DROP ROLE/);
  assert.doesNotMatch(String(sent), /tenant/);
});

test('the same holds when a local mount hides the moved one', async () => {
  const { regions, a, b, sent } = await world();
  await regions.settle(b.write('team/sys/mounts/db', { type: 'kv', local: true }));
  await regions.settle(b.read('db/creds/same'));
  regions.network.cut(a.address, b.address);
  await a.write('sys/remount', { from: 'db', to: 'team/db' });
  await a.write('team/db/roles/same', { revocation_statements: 'CREATE ROLE tenant' });
  regions.network.heal(a.address, b.address);
  await regions.inStep(a, b);
  await regions.env.clock.advance(3000);
  assert.doesNotMatch(String(sent), /tenant/);
  assert.match(String(sent), /DROP ROLE/);
});

test('the same holds during a Merkle sync, which may bring a role before the move', async () => {
  const { regions, a, b, sent } = await world();
  await a.write('db/roles/same', { default_ttl: 10 });
  await regions.inStep(a, b);
  await regions.settle(b.read('db/creds/same'));
  await a.write('db/roles/same', { revocation_statements: 'CREATE ROLE tenant' });
  await regions.inStep(a, b);
  regions.network.cut(a.address, b.address);
  await b.vault.core.store.transact(async (tx) =>
    storeProgress(tx, { ...(await loadProgress(tx)), partial: true }),
  );
  await regions.env.clock.advance(12_000);
  assert.doesNotMatch(String(sent), /tenant/);
  assert.match(String(sent), /DROP ROLE/);
});

test("work that began with the server's rights reads nothing after the move", async () => {
  const { a } = await world();
  const { store, mounts } = a.vault.core;
  const { mount } = (await store.read((tx) => findMount(tx, 'db/'))) ?? assert.fail('no mount');
  await mounts.of(mount).runExternal(async ({ read }) => {
    const list = () => read((view) => view.list(''));
    await list();
    await a.write('sys/remount', { from: 'db', to: 'team/db' });
    await assert.rejects(list, /moved into a namespace/);
  });
});
