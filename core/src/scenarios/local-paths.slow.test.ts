import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKENDS } from '../backends/backends.ts';
import { EMPTY } from '../base/bytes.ts';
import { beginMigration, layoutOf } from '../model/mounts/layout.ts';
import { mountPrefix } from '../model/mounts/mount.ts';
import { mountAt } from '../model/mounts/table.ts';
import { advanceMigration } from '../requests/kernel/mounts/migration.ts';
import { AclServer } from '../testing/backends/database.ts';
import {
  engineKeys,
  issue,
  listed,
  mountDatabase,
  mountPki,
  mountSsh,
  onCrl,
  revoked,
} from '../testing/engines.ts';
import { performanceStatus, Regions } from '../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../testing/sites.ts';

const LOCAL = /^(?:certs|revoked|listed|crl|otp|user|series)\/|^config\/cluster$/;

const localIn = async (site: Site, keyClass: 'shared' | 'local') =>
  (await engineKeys(site, keyClass)).filter((key) => LOCAL.test(key));

/** Entries that make the migration take several steps. */
function addMetadata(site: Site, count: number): Promise<void> {
  return site.vault.core.store.transact(async (tx) => {
    const prefix = mountPrefix((await mountAt(tx, 'mounts', 'pki/')) ?? assert.fail());
    for (let n = 0; n < count; n++) tx.put(`${prefix}metadata/${n.toString(16).padStart(4, '0')}`, EMPTY);
  });
}

test('enabling a primary moves the local paths, and no secondary gets them', async () => {
  const regions = new Regions();
  const database = new AclServer();
  regions.outside = { ...regions.accounts, databases: database };
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  for (const mount of [mountPki, mountSsh, mountDatabase]) await mount(a);
  await a.write('pki/config/cluster', { path: 'https://a.test/v1/pki' });
  const serial = await revoked(a);
  await onCrl(a);
  await addMetadata(a, 300);
  const otp = (await a.write('ssh/creds/otp', { ip: '10.0.0.1' })).text('data.key');
  const user = (await a.read('database/creds/reader')).text('data.username');
  // Its lease outlasts the mount, and must find its user after the move.
  database.isAway = true;
  await regions.settle(a.send('delete', 'sys/mounts/database'));
  const before = await localIn(a, 'shared');
  assert.deepEqual(await engineKeys(a, 'local'), []);

  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  assert.equal((await performanceStatus(a))('local_data_migration'), null);
  assert.deepEqual([await localIn(a, 'shared'), await localIn(a, 'local')], [[], before]);
  assert.deepEqual(await onCrl(a), [serial]);
  assert.equal((await listed(a, 'pki/cert-metadata')).length, 300);
  await regions.join(a, b);
  assert.deepEqual([await localIn(b, 'shared'), await localIn(b, 'local')], [[], []]);
  assert.equal((await b.read('pki/config/cluster')).at('data.path'), '');
  assert.equal((await b.send('update', 'ssh/verify', { otp })).status, 400);
  await a.write('ssh/verify', { otp });
  database.isAway = false;
  await regions.until('the user is dropped', () => !database.users.has(user));
});

test('engines serve between the steps of a migration, and a promoted DR secondary finishes it', async () => {
  const regions = new Regions();
  const [a, c] = [await regions.add('a'), await regions.add('c')];
  await mountPki(a);
  await addMetadata(a, 300);
  const serials = [await revoked(a), await issue(a)];
  await regions.settle(a.write(`${DR}/primary/enable`));
  await regions.enable(a, c);
  const { store } = a.vault.core;
  const certificates = await listed(a, 'pki/certs');
  // The job of this role has ended, so the test takes the steps.
  await store.transact(beginMigration);
  await store.transact((tx) => advanceMigration(tx, BACKENDS));
  for (const keyClass of ['shared', 'local'] as const)
    assert.ok((await engineKeys(a, keyClass)).some((key) => key.startsWith('metadata/')));
  assert.deepEqual(await listed(a, 'pki/certs'), certificates);
  assert.equal((await listed(a, 'pki/cert-metadata')).length, 300);
  await a.write('pki/revoke', { serial_number: serials[1] });
  assert.deepEqual(await onCrl(a), serials.toSorted());

  await regions.inSync(a, c);
  await regions.settle(a.vault.close());
  await regions.settle(c.operate('promote'));
  await regions.until(
    'the migration ends',
    async () => (await c.vault.core.store.read(layoutOf)) === 'split',
  );
  assert.deepEqual(await localIn(c, 'shared'), []);
  assert.deepEqual(await onCrl(c), serials.toSorted());
  assert.equal((await listed(c, 'pki/cert-metadata')).length, 300);
});

test('a primary shows the progress of its migration, and has no secondaries before the end', async () => {
  const regions = new Regions();
  const a = await regions.add('a');
  await mountPki(a);
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await addMetadata(a, 300);
  const { store } = a.vault.core;
  await store.transact(async (tx) => {
    tx.delete('local/core/layout/state');
    await beginMigration(tx);
    await advanceMigration(tx, BACKENDS);
  });
  assert.deepEqual((await performanceStatus(a))('local_data_migration'), { moved_entries: 128 });
  for (const command of ['secondary-token', 'demote']) {
    const answer = await regions.settle(a.send('update', `${PERFORMANCE}/primary/${command}`, { id: 'b' }));
    assert.equal(answer.status, 503);
    assert.match(answer.text('errors'), /still migrating/);
  }
  await a.restart();
  await regions.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  await regions.until(
    'the migration ends',
    async () => (await performanceStatus(a))('local_data_migration') === null,
  );
  await regions.activationToken(a, 'b');
});

test('a lost revocation is put back at its local place, and a lost migration is no lost write', async () => {
  const regions = new Regions();
  const [a, c] = [await regions.add('a'), await regions.add('c')];
  await mountPki(a);
  await a.write('pki/config/cluster', { path: 'https://old.test/v1/pki' });
  const serial_number = await issue(a);
  await regions.settle(a.write(`${DR}/primary/enable`));
  await regions.enable(a, c);
  await regions.part(a, c);
  await a.vault.core.store.transact(beginMigration);
  await a.write('pki/config/cluster', { path: 'https://new.test/v1/pki' });
  while ((await a.vault.core.store.transact((tx) => advanceMigration(tx, BACKENDS))) === undefined);
  await a.write('pki/revoke', { serial_number });
  await regions.settle(c.operate('promote', { force: true }));
  await regions.rejoin(c, a);
  await regions.settle(c.write(`${PERFORMANCE}/primary/enable`));

  const set = `${DR}/put-back/${(await regions.settle(c.read(`${DR}/put-back`))).text('data.sets.0.id')}`;
  const lost = await regions.settle(c.read(set));
  assert.deepEqual(lost.rows('data.writes', 'path', 'action').toSorted(), [
    'pki/config/cluster write',
    'pki/revoke write',
  ]);
  await regions.settle(c.write(set, { paths: ['pki/revoke'] }));
  assert.deepEqual(await onCrl(c), [serial_number]);
  assert.deepEqual(await localIn(c, 'shared'), []);
});
