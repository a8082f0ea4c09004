/** The contract of a witness on real etcd, PostgreSQL and moto, and what is particular to each. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Faults } from '@holdfast/server/outside/testing/faults';
import { listening } from '@holdfast/server/outside/testing/proxies';
import { startEtcd } from '@holdfast/server/storage/etcd/testing/etcd-cluster';
import { PostgresqlServer } from '@holdfast/server/storage/testing/postgresql-server';
import { bucketStanza } from '@holdfast/server/witness/testing/bucket';
import { testServer, witnessOf } from '@holdfast/server/witness/testing/contract';
import { freePort } from '../../../tools/cluster/ports.ts';
import { needEtcd } from '../../../tools/need.ts';
import { startMoto } from '../moto.ts';

const { signal } = new AbortController();
const urlAt = (port: number) => `http://127.0.0.1:${port}`;
const etcdAt = (ports: readonly number[], more = '') =>
  `witness "etcd" {\naddress = "${ports.map(urlAt)}"\n${more}\n}`;
const tableAt = (url: string, more = '') => `witness "postgresql" {\nconnection_url = "${url}"\n${more}\n}`;

async function newEtcd(): Promise<number> {
  const port = await freePort();
  const url = urlAt(port);
  const etcd = await startEtcd(needEtcd(), 1, [
    `--listen-client-urls=unix://client:0,${url}`,
    `--advertise-client-urls=${url}`,
  ]);
  after(() => etcd.stop());
  return port;
}

const [etcd, database, moto] = await Promise.all([
  newEtcd(),
  PostgresqlServer.start({ settings: ['synchronous_commit=off', 'wal_writer_delay=10s'] }),
  startMoto({ after }, { atomicPut: true }),
]);
after(() => database[Symbol.asyncDispose]());
assert.ok((await fetch(`${moto.endpoint}/witness`, { method: 'PUT' })).ok);

testServer('etcd', etcd, (port) => etcdAt([port]));
testServer('postgresql', database.port, (port) => tableAt(database.url('', port)));
testServer('moto', Number(new URL(moto.endpoint).port), (port) => bucketStanza(urlAt(port)));

test('etcd: a version does not match the same revision of a rebuilt cluster', async (t) => {
  const fresh = async () => witnessOf(t, etcdAt([await newEtcd()]));
  const [lost, rebuilt] = await Promise.all([fresh(), fresh()]);
  const version = await lost.swap('set', undefined, 'first', signal);
  assert.ok(await rebuilt.swap('set', undefined, 'second', signal));
  assert.equal(await rebuilt.swap('set', version, 'claim', signal), undefined);
});

test('etcd: a swap passes over a silent member, to a configured or an advertised one', async (t) => {
  const faults = new Faults();
  const relay = await listening(t, faults.tcp(etcd));
  const synced = await witnessOf(t, etcdAt([relay], 'sync = true'));
  await synced.read('set', signal);
  faults.plan([], 'hang');
  // The second of these needs a new connection.
  const stores = [synced, synced, await witnessOf(t, etcdAt([relay, etcd]))];
  await Promise.all(
    stores.map(async (store, at) => assert.ok(await store.swap(`set-${at}`, undefined, 'first', signal))),
  );
});

test('postgresql: nodes that create the table at once have one winner, whose write survives a crash', async (t) => {
  const stanza = tableAt(database.url(), 'table = "Raced table"');
  const store = await witnessOf(t, stanza);
  const versions = await Promise.all(
    [...'abcdef'].map((value) => store.swap('set', undefined, value, signal)),
  );
  await database.stop('immediate');
  await database.start();
  const found = await (await witnessOf(t, stanza)).read('set', signal);
  assert.deepEqual(versions.filter(Boolean), [found?.version]);
});

test('postgresql: a hot standby is never read, and a missing table is not a missing record', async (t) => {
  await using replica = await database.replica();
  const read = async (url: string, more = '') => (await witnessOf(t, tableAt(url, more))).read('set', signal);
  await assert.rejects(read(replica.url()), /read-only replica/);
  assert.equal(await read(database.url().replace('@', `@127.0.0.1:${replica.port},`)), undefined);
  await assert.rejects(read(database.url(), 'table = "none"\nskip_create_table = true'), /"none" is missing/);
});
