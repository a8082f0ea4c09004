import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { movedToRaft } from '@holdfast/core/storage/ledger/layout/generations';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { write } from '@holdfast/core/storage/ledger/testing/world';
import { ROOT } from '../../../tools/layers.ts';
import { needEtcd } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { RAFT_DEFAULTS } from '../config/raft-stanza.ts';
import type { StorageConfig } from '../config/storage-stanza.ts';
import { findEtcd } from '../raft/member/find-etcd.ts';
import { testNodes } from '../raft/member/testing/nodes.ts';
import { openEtcdEngine } from '../storage/etcd/open.ts';
import { openStorage } from '../storage/open-storage.ts';
import { databaseConfig, PostgresqlServer } from '../storage/testing/postgresql-server.ts';
import { systemEnv } from '../testing/system-env.ts';
import { migrate } from './migrate.ts';

const server = await PostgresqlServer.start();
after(() => server[Symbol.asyncDispose]());
const folder = scratchFolder({ after }, 'holdfast-migrate-');

type Opened = Exclude<StorageConfig, { kind: 'etcd' }>;

const embedded = (name: string): Opened => ({
  kind: 'embedded',
  type: 'raft',
  path: join(folder, name),
  nodeId: 'n',
  raft: RAFT_DEFAULTS,
});

/** What a server finds in a storage, after it has written `entries`. */
async function serve(storage: Opened, entries: number): Promise<Head> {
  const env = systemEnv();
  const engine = await openStorage(storage, { log: env.log });
  const ledger = await openLedger(engine, await engine.acquire(), env);
  for (let i = 0; i < entries; i++)
    await write(ledger, { [`shared/${i}`]: `value ${i}`, 'own/role': String(i) });
  const head = ledger.head();
  assert.deepEqual((await ledger.verify()).corrupted, []);
  assert.deepEqual(
    env.log.lines.filter(({ message }) => /does not match/.test(message)),
    [],
  );
  await ledger.close();
  await engine.close();
  return head;
}

function run(text: string): ReturnType<typeof migrate> {
  const configPath = join(folder, 'migrate.hcl');
  writeFileSync(configPath, text);
  return migrate({
    configPath,
    start: '',
    reset: false,
    maxParallel: 10,
    logLevel: 'error',
    environment: {},
  });
}

const raft = (side: string, name: string) =>
  `storage_${side} "raft" {\n  path = "${join(folder, name)}"\n  node_id = "n"\n}\n`;
const database = (side: string, table: string) =>
  `storage_${side} "postgresql" {\n  connection_url = "${server.url()}"\n  table = "${table}"\n}\n`;

test('everything goes from a folder to a database and back, and stays the same', async () => {
  const head = await serve(embedded('a'), 50);
  const there = await run(
    `${raft('source', 'a')}${database('destination', 'moved')}cluster_addr = "https://a:8201"`,
  );
  assert.equal(there.root, head.root);
  const storage = databaseConfig(server.url(), { table: 'moved' });
  assert.deepEqual(await serve(storage, 0), head);
  const later = await serve(storage, 3);
  const back = await run(`${database('source', 'moved')}${raft('destination', 'b')}`);
  assert.equal(back.root, later.root);
  assert.deepEqual(await serve(embedded('b'), 0), later);
  await assert.rejects(
    run(`${raft('source', 'a')}${raft('destination', 'b')}`),
    /the destination already contains data/,
  );
});

test('the folder of an earlier release is copied without being converted', async () => {
  const sample = join(ROOT, 'tests/acceptance/stored/format-2.tar.gz');
  mkdirSync(join(folder, 'released'));
  execFileSync('tar', ['xzf', sample, '-C', join(folder, 'released'), '--strip-components=1', 'a/db']);
  const { root } = await run(`${raft('source', 'released')}${raft('destination', 'upgraded')}`);
  assert.deepEqual(readdirSync(join(folder, 'released')), ['db']);
  assert.equal((await serve(embedded('upgraded'), 0)).root, root);
  assert.equal((await serve(embedded('released'), 0)).root, root);
});

test('a server that runs is refused on either side', async () => {
  await serve(embedded('c'), 1);
  const { log } = systemEnv();
  const running = await openStorage(embedded('c'), { log });
  await assert.rejects(
    run(`${raft('source', 'c')}${database('destination', 'free')}`),
    /in use by another process/,
  );
  await running.close();
  const storage = databaseConfig(server.url(), { table: 'busy' });
  const connected = await openStorage(storage, { log });
  for (const text of [
    `${raft('source', 'c')}${database('destination', 'busy')}`,
    `${database('source', 'busy')}${raft('destination', 'd')}`,
  ]) {
    await assert.rejects(run(text), /a server is connected to the table "busy"/);
  }
  await connected.close();
});

test('the data of a stopped Raft member goes to a folder', async (t) => {
  const env = systemEnv();
  process.env['HOLDFAST_ETCD'] = needEtcd();
  const node = await testNodes(t, await findEtcd())('n', 'raft');
  await node.found();
  const engine = openEtcdEngine(node.member.client, { type: 'raft' });
  const ledger = await openLedger(engine, await engine.acquire(), env);
  await write(ledger, { 'shared/k': 'value' });
  const head = ledger.head();
  await ledger.close();
  await node.stop();
  renameSync(dirname(node.folder), join(folder, 'member'));
  const own = await openStorage(embedded('member'), env);
  await own.commit([movedToRaft(env.crypto.sha256)], await own.acquire());
  const text = `${raft('source', 'member')}${raft('destination', 'lone')}`;
  await assert.rejects(run(text), /in use by another process/).finally(() => own.close());
  await run(text);
  assert.deepEqual(await serve(embedded('lone'), 0), head);
});

test('a Raft member of 0.2.0, whose index rows are stale, goes to a folder and to a database', async () => {
  process.env['HOLDFAST_ETCD'] = needEtcd();
  execFileSync('tar', [
    'xzf',
    join(ROOT, 'tests/acceptance/stored/raft-0.2.0-shamir.tar.gz'),
    '-C',
    folder,
    './n1',
  ]);
  const { root } = await run(`${raft('source', 'n1')}${raft('destination', 'from-n1')}`);
  await run(`${raft('source', 'n1')}${database('destination', 'from_n1')}`);
  for (const storage of [embedded('from-n1'), databaseConfig(server.url(), { table: 'from_n1' })])
    assert.equal((await serve(storage, 0)).root, root);
});

test('the files of an interrupted conversion are not the source', async () => {
  const head = await serve(embedded('e'), 5);
  mkdirSync(join(folder, 'e/raft'));
  writeFileSync(join(folder, 'e/raft/member.json'), '{}');
  assert.equal((await run(`${raft('source', 'e')}${raft('destination', 'f')}`)).root, head.root);
});

test('mistakes in the file are named with their positions', async () => {
  const rows: readonly (readonly [string, RegExp])[] = [
    [raft('source', 'a'), /a "storage_destination" block must be given/],
    [
      `${raft('source', 'a')}storage_destination "inmem" {}`,
      /:5:1: storage_destination "inmem" keeps no data/,
    ],
    [`${raft('source', 'a')}storage_destination "consul" {}`, /:5:1: storage type "consul" is not supported/],
    [
      `${raft('source', 'a')}${raft('source', 'b')}${raft('destination', 'c')}`,
      /only one "storage_source" block/,
    ],
    ['storage_source "raft" {', /migrate\.hcl:1:/],
  ];
  for (const [text, message] of rows) await assert.rejects(run(text), message, text);
});
