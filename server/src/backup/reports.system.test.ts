import assert from 'node:assert/strict';
import { createPrivateKey, sign, verify } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { signedText } from '@holdfast/api/drill';
import type { ReportEntry } from '@holdfast/api/report';
import { utf8 } from '@holdfast/core/base/bytes';
import { putJson } from '@holdfast/core/storage/barrier/json-entry';
import { until } from '../../../tools/cluster/node.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from './testing/sites.ts';

const listOf = async (site: Site): Promise<readonly ReportEntry[]> =>
  (await site.call('GET', `${DR}/reports`, {}, '')).all;
const restore = (site: Site, order: object) => site.call('POST', `${DR}/backup/restore`, order);

/** Waits until each site lists these commands, newest first. */
async function listed(commands: readonly string[], ...all: readonly Site[]): Promise<void> {
  for (const site of all) {
    await until(
      `the reports are ${commands}`,
      async () => (await listOf(site)).map(({ command }) => command).join() === commands.join(),
    );
  }
}

async function drill(site: Site): Promise<string> {
  const { id } = await site.call('POST', `${DR}/drill/start`, {}, OPERATION_TOKEN);
  await site.vault.core.drills.stopped();
  return id;
}

async function rebuilt(world: ReturnType<typeof sites>, keys: Site['keys'], order = {}) {
  const site = await world.start('new');
  const response = await restore(site, { path_prefix: world.folder, force: true, ...order });
  const unsealed = await site.call('POST', 'sys/unseal', Object.assign(site.keys, keys));
  return { site, response, unsealed };
}

test('both sites list the reports of a drill and a restore, which a restore to an earlier time keeps', async (t) => {
  const world = sites(t);
  const { a, b } = await world.pair();
  await a.configure();
  await a.task('run');
  const time = world.pass();
  const id = await drill(b);
  await listed(['drill'], a);
  world.pass();
  const { root } = await restore(a, { name: 'main', time });
  await listed(['restore', 'drill'], a, b);
  assert.deepEqual(await listOf(a), await listOf(b));
  assert.deepEqual(
    await a.call('GET', `${DR}/drill/record/${id}`),
    await b.call('GET', `${DR}/drill/record/${id}`, {}, OPERATION_TOKEN),
  );

  const path = `${DR}/reports/${(await listOf(a))[0]?.report_id}`;
  const { record, signature, text } = await a.call('GET', path);
  assert.ok(text.includes(root));
  const key = Buffer.from((await a.call('GET', `${DR}/drill/status`)).public_key, 'base64');
  assert.ok(
    verify(
      null,
      utf8(signedText(record)),
      { key, format: 'der', type: 'spki' },
      Buffer.from(signature, 'base64'),
    ),
  );
  assert.equal((await a.call('GET', path, {}, '')).record, undefined);
  assert.equal(
    (await a.call('GET', `${DR}/reports/${id}`)).record,
    undefined,
    'the checks of a drill need its policy',
  );
});

test('a rebuild to an earlier time has the later reports too', async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure();
  await a.task('run');
  const time = world.pass();
  await a.task('run');
  await drill(b);
  await listed(['drill'], a);
  await inSync();
  await a.vault.close();
  world.pass();
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  await b.task('run');
  await b.vault.close();
  world.pass();
  const { site } = await rebuilt(world, a.keys, { time, replace_original: true });
  await listed(['rebuild', 'promote', 'drill'], site);
});

test('a rebuild says that lost writes were unresolved, and the backup itself has the reports', async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure();
  await a.task('run');
  await inSync();
  await a.vault.close();
  world.pass();
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  await b.task('run');
  await b.call('POST', 'secret/app', { value: 1 });
  await b.task('run');
  await b.vault.close();
  const files = readdirSync(world.folder).filter((name) => name.includes('.report-'));
  assert.equal(files.length, 1);
  for (const name of files) rmSync(join(world.folder, name));
  world.pass();
  const { site, unsealed } = await rebuilt(world, a.keys, { replace_original: true });
  const unresolved = /had lost were still unresolved \(an unknown number of WAL entries\)/;
  assert.match(unsealed.warnings.join(), unresolved);
  await listed(['rebuild', 'promote'], site);
  assert.match(
    (await site.call('GET', `${DR}/reports/${(await listOf(site))[0]?.report_id}`)).text,
    unresolved,
  );
});

test('the report of a restore names who ordered it, the requested time, its stranded set and revived credentials', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  const time = world.pass();
  const { auth } = await a.call('POST', 'auth/token/create', { display_name: 'alice' });
  await a.task('run');
  const lastReport = async (token?: string) =>
    a.call('GET', `${DR}/reports/${(await listOf(a))[0]?.report_id}`, {}, token);
  const later = world.pass();
  await a.call('POST', 'secret/app', { value: 1 });
  await a.call('POST', `${DR}/backup/restore`, { name: 'main', time: later }, auth.client_token);
  const plain = await lastReport();
  const [set] = (await a.call('GET', `${DR}/put-back`)).sets;
  assert.equal(plain.record.holder, 'token-alice');
  assert.match(plain.text, /^Started by +a service token, in request \S+, as token-alice$/m);
  assert.equal(Date.parse(/^Requested +the time (.*)/m.exec(plain.text)?.[1] ?? ''), Date.parse(later));
  assert.ok(plain.text.includes(`stranded set ${set.id}`));
  assert.doesNotMatch(JSON.stringify(await lastReport('')), /alice|revived/);
  world.pass();
  await restore(a, { name: 'main', time, revive_credentials: true });
  assert.match((await lastReport()).summary, /credentials were revived/);
});

test('a rehearsal is no rebuild, and its backup status says that it runs no backups', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  world.pass();
  const { site } = await rebuilt(world, a.keys);
  await listed(['restore'], site);
  assert.match((await listOf(site))[0]?.summary ?? '', /became a copy/);
  const [row] = (await site.call('GET', `${DR}/backup/status`)).backups;
  assert.deepEqual([row.of_original, row.recovery_window], [true, undefined]);
});

test("a failover's report advises no put-back that would act on the set of a later restore", async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure();
  await inSync();
  await a.vault.close();
  world.pass();
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  const next = async () => (await b.call('GET', `${DR}/reports/latest`)).next.join();
  assert.match(await next(), /put-back -all/);
  await b.task('run');
  const time = world.pass();
  world.pass();
  await b.call('POST', 'secret/app', { value: 1 });
  await restore(b, { name: 'main', time });
  assert.doesNotMatch(await next(), /put-back -all/);
});

test('the set of a restore is explained without a failover, and its changes need no cas', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  const { auth } = await a.call('POST', 'auth/token/create');
  for (const name of ['app', 'db']) await a.call('POST', `secret/${name}`, { value: 1 });
  await a.task('run');
  const time = world.pass();
  world.pass();
  for (const name of ['app', 'db']) await a.call('POST', `secret/${name}`, { value: 2 });
  await a.call('POST', 'auth/token/revoke', { token: auth.client_token });
  await a.call('POST', 'sys/rotate');
  await restore(a, { name: 'main', time, revive_credentials: true });
  await a.call('POST', 'secret/db', { value: 3 });
  const [{ id }] = (await a.call('GET', `${DR}/put-back`)).sets;
  const { writes, left } = await a.call('GET', `${DR}/put-back/${id}`);
  assert.partialDeepStrictEqual(writes, [
    { path: 'secret/app', undone: true },
    { path: 'secret/db', reason: 'this cluster has changed it since the restore' },
  ]);
  assert.match(JSON.stringify(left), /-revive-credentials/);
  assert.doesNotMatch(JSON.stringify(left), /rejoin|promotion|follow/);
});

test('a drill record of 0.5.0 is listed, verified and replicated, and a changed one is not', async (t) => {
  const world = sites(t);
  const { a, b } = await world.pair();
  const { barrier, replication } = b.vault.core;
  const seed = barrier.lineageMac(utf8('holdfast drill key v1'));
  const key = createPrivateKey({
    key: Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), seed]),
    format: 'der',
    type: 'pkcs8',
  });
  const { cluster_id } = await b.call('GET', 'sys/health?drsecondarycode=200');
  const finished = '2026-02-01T00:00:00Z';
  const record = {
    version: 1,
    id: '20260201T000000000Z',
    cluster_id,
    cluster_name: 'b',
    started: finished,
    finished,
    passed: true,
    error: '',
    time_to_serve_ms: 7,
  };
  const signature = sign(null, utf8(signedText(record)), key).toString('base64');
  await barrier.transact(async (tx) => {
    putJson(tx, `own/drill/record/${record.id}`, { record, signature });
    putJson(tx, 'own/drill/record/20260202T000000000Z', {
      record: { ...record, id: '20260202T000000000Z' },
      signature,
    });
  });
  await b.vault.core.replication.recover();
  assert.partialDeepStrictEqual((await b.call('GET', `${DR}/drill/status`, {}, OPERATION_TOKEN)).drills, [
    { id: record.id },
  ]);
  await listed(['drill'], a, b);
  assert.ok(await replication.reports.store.isSigned(record, signature));
  assert.deepEqual((await a.call('GET', `${DR}/drill/record/${record.id}`)).record, record);
});
