/** Lost settings and restrictions after a crash failover and after a restore, through the CLI. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { rejoin, type Site, startPair, startSite } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';

const LOGIN = { role_id: 'app', secret_id: 'three' };
const TIGHTENED = [
  'pki/roles/web',
  'auth/token/roles/ci',
  'sys/audit/file',
  'auth/approle/role/app/secret-id',
];

const dr = (site: Site, ...words: string[]) => site.command('operator', 'dr', ...words);

async function open(site: Site): Promise<void> {
  await site.must('POST', 'sys/mounts/pki', { type: 'pki' });
  await site.must('POST', 'pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
  await site.must('POST', 'pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  await site.must('POST', 'auth/token/roles/ci', {});
  await site.must('POST', 'sys/auth/approle', { type: 'approle' });
  await site.must('POST', 'auth/approle/role/app', { role_id: 'app' });
  await site.must('POST', 'auth/approle/role/app/custom-secret-id', { secret_id: 'three', num_uses: 3 });
}

async function tighten(site: Site, log: string): Promise<void> {
  await site.must('POST', 'pki/roles/web', { allowed_domains: 'example.com', key_type: 'ec', ttl: '1h' });
  await site.must('DELETE', 'auth/token/roles/ci');
  await site.auditToFile(log);
  for (const _use of [1, 2]) await site.must('POST', 'auth/approle/login', LOGIN);
}

/** Crashes `a`, promotes the stopped `b`, and waits until `b` knows which writes it lacks. */
async function failOverAndRejoin(a: Site, b: Site): Promise<void> {
  await a.node.stop('SIGKILL');
  await b.resume();
  await b.promote();
  await a.resume();
  await rejoin(a, b, 'back');
  await until('the set is known', async () => (await b.read('sys/replication/dr/put-back')).sets.length > 0);
}

function assertNames(output: string): void {
  const words = new Set(output.split(/[\s"]+/));
  assert.deepEqual(
    TIGHTENED.filter((path) => !words.has(path)),
    [],
    output,
  );
}

async function assertTightensAgain(site: Site, log: string): Promise<void> {
  assertNames(await dr(site, 'put-back'));
  assert.equal(await site.statusOf('auth/token/roles/ci'), 404);
  const issue = async () => (await site.call('POST', 'pki/issue/web', { common_name: 'evil.test' })).status;
  assert.equal(await issue(), 200);
  assert.match(await dr(site, 'put-back', '-yes', ...TIGHTENED), /put back: 2\./);
  assert.equal(await issue(), 400);
  assert.match(readFileSync(log, 'utf8'), /pki\/issue\/web/);
  await site.must('POST', 'auth/approle/login', LOGIN);
  assert.equal((await site.call('POST', 'auth/approle/login', LOGIN)).status, 400);
}

test('the restrictions and backup schedules that a crash failover lost are named and take effect again', async (t) => {
  const { a, b } = await startPair(t);
  const [log, folder] = [join(b.node.folder, 'audit.log'), join(b.node.folder, 'backups')];
  await open(a);
  await settled(a, b);
  await b.node.stop('SIGKILL');
  await tighten(a, log);
  mkdirSync(folder);
  await a.must('POST', 'sys/replication/dr/backup/config/nightly', {
    path_prefix: folder,
    storage_type: 'local',
  });
  await failOverAndRejoin(a, b);

  const { id } = (await b.read('sys/replication/dr/put-back')).sets[0];
  const token = `-dr-token=${await a.operationToken()}`;
  assertNames(await dr(a, 'stranded', token, id));
  const exported = await dr(a, 'stranded', 'export', token, id);
  assertNames(exported);
  assert.doesNotMatch(exported, /"value":(?!null)/, 'only key-value secrets show their values');
  await assertTightensAgain(b, log);

  const files = new Set(readdirSync(folder));
  await dr(b, 'put-back', '-yes', '-all');
  await until('the schedule runs here', async () => readdirSync(folder).some((file) => !files.has(file)));
});

test('a restore undoes a restriction, but neither auditing nor the uses of a secret ID, unless it is told to', async (t) => {
  const site = await startSite(t, 'a');
  const [log, file] = [join(site.node.folder, 'audit.log'), join(site.node.folder, 'backup.snap')];
  const snapshot = async (...words: string[]) =>
    await site.command('operator', 'raft', 'snapshot', ...words, file);
  const login = async () => (await site.call('POST', 'auth/approle/login', LOGIN)).status;
  await open(site);
  await snapshot('save');
  await tighten(site, log);
  await snapshot('restore');
  await site.must('POST', 'pki/issue/web', { common_name: 'any.test' });
  assert.match(readFileSync(log, 'utf8'), /pki\/issue\/web/);
  assert.deepEqual([await login(), await login()], [200, 400]);
  await snapshot('restore', '-revive-credentials');
  assert.equal(await login(), 200);
});

test('a secret that followed a lost move returns after the move, or where an administrator says', async (t) => {
  const { a, b } = await startPair(t);
  for (const name of ['shop', 'payroll']) await a.must('POST', `sys/namespaces/${name}`, {});
  await a.must('POST', 'shop/sys/mounts/secret', { type: 'kv' });
  await settled(a, b);
  await b.node.stop('SIGKILL');
  await a.must('POST', 'sys/remount', { from: 'shop/secret', to: 'payroll/secret' });
  for (const name of ['bank', 'tax']) await a.must('POST', `payroll/secret/${name}`, { v: name });
  await failOverAndRejoin(a, b);
  const status = (path: string) => b.statusOf(path);

  const waiting = await b.cli(['operator', 'dr', 'put-back', '-yes', 'payroll/secret/bank']);
  assert.deepEqual([waiting.status, await status('shop/secret/bank')], [2, 404]);
  assert.match(waiting.stdout, /pass -to=shop\/secret\//);
  assert.doesNotMatch(waiting.stdout, /-cas/);
  await dr(b, 'put-back', '-yes', '-to=shop/secret/', 'payroll/secret/bank');
  assert.deepEqual([await status('shop/secret/bank'), await status('shop/secret/tax')], [200, 404]);

  const [, cas] = /^sys\/remount .* ([0-9a-f]{16}) /m.exec(await dr(b, 'put-back')) ?? [];
  await dr(b, 'put-back', '-yes', `-cas=${cas}`, 'sys/remount');
  await dr(b, 'put-back', '-yes', '-all');
  assert.equal(await status('payroll/secret/tax'), 200);
});
