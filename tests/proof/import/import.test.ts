/** How `operator import` decides between two servers. The old one is a Holdfast here; ../hosts/openbao has a real OpenBao. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { after, test } from 'node:test';
import { exactNumber } from '@holdfast/core/base/json';
import { fakeServer } from '../../../cli/src/testing/fake-server.ts';
import { startSite } from '../../../tools/cluster/builder.ts';
import { runInProcess } from '../../../tools/cluster/cli-in-process.ts';

const [old, here] = await Promise.all([startSite({ after }, 'old'), startSite({ after }, 'new')]);
await old.must('POST', 'sys/mounts/secret', { type: 'kv-v2' });

function moveIn(flags: readonly string[] = [], token = old.rootToken, { node } = old) {
  const named = [`-source-address=${node.address}`, `-source-ca-cert=${node.tls.caFile}`];
  const env = { ...here.node.clientEnv(here.rootToken), VAULT_SOURCE_TOKEN: `${token}\r\n` };
  return runInProcess(['operator', 'import', ...named, ...flags], env);
}

test('a write to the new server outlasts every run without -overwrite', async () => {
  const names = ['both', 'gone', 'kept', 'theirs', 'ours', 'own'];
  for (const name of names.slice(0, -1)) await old.put(name, 'first');
  await old.put('long', exactNumber(2n ** 70n));
  assert.equal((await moveIn()).status, 0);
  assert.match((await here.call('GET', 'secret/data/long')).text, /:1180591620717411303424\}/);
  for (const name of ['both', 'theirs']) await old.put(name, 'theirs');
  for (const name of ['both', 'kept', 'ours', 'own']) await here.put(name, 'ours');
  for (const name of ['gone', 'kept']) await old.must('DELETE', `secret/metadata/${name}`);
  const values = () => Promise.all(names.map((name) => here.get(name)));
  const { status, stdout } = await moveIn();
  assert.equal(status, 2);
  assert.match(
    stdout,
    /Failed:\n {2}secret\/metadata\/both\n {2}secret\/metadata\/kept\n +both servers changed it/,
  );
  assert.deepEqual(await values(), ['ours', undefined, 'ours', 'theirs', 'ours', 'ours']);
  assert.equal((await moveIn(['-overwrite', '-yes'])).status, 0);
  assert.deepEqual(await values(), ['theirs', undefined, undefined, 'theirs', 'first', 'ours']);
});

test('a folder that the token may not list does not count as deleted', async () => {
  await old.put('closed/one', 1);
  await moveIn();
  const policy =
    'path "*" { capabilities = ["read", "list", "sudo"] }\npath "secret/metadata/closed*" { capabilities = ["deny"] }';
  await old.must('POST', 'sys/policies/acl/reader', { policy });
  const token = (await old.must('POST', 'auth/token/create', { policies: ['reader'] })).auth.client_token;
  assert.match((await moveIn([], token)).stdout, /permission denied; -exclude=secret\/metadata\/closed\//);
  const { status, stdout } = await moveIn(['-exclude=secret/metadata/closed/'], token);
  assert.equal(status, 0, stdout);
  assert.equal(await here.get('closed/one'), 1);
});

test('a mount follows its move, and outlasts its removal until -overwrite', async () => {
  await old.must('POST', 'sys/remount', { from: 'secret', to: 'moved' });
  assert.equal((await moveIn()).status, 0);
  await old.must('DELETE', 'sys/mounts/moved');
  assert.match((await moveIn()).stdout, /the mount no longer exists on the source server/);
  await here.must('GET', 'moved/data/own');
  assert.equal((await moveIn(['-overwrite', '-yes'])).status, 0);
  assert.equal(await here.statusOf('moved/data/own'), 404);
});

test('namespaces arrive with their secrets and their own quotas', async () => {
  await old.must('POST', 'sys/namespaces/team', {});
  await old.must('POST', 'team/sys/mounts/kv', { type: 'kv' });
  await old.must('POST', 'team/kv/app', { a: 'b' });
  await old.must('POST', 'team/sys/quotas/rate-limit/own', { path: 'kv/', rate: 500 });
  const { status, stdout } = await moveIn();
  assert.equal(status, 0, stdout);
  assert.deepEqual(await here.read('team/kv/app'), { a: 'b' });
  assert.equal((await here.read('team/sys/quotas/rate-limit/own')).rate, 500);
});

test('a wrong token, an unknown CA, -source-raw at a Holdfast and one cluster on both sides end the run before it begins', async () => {
  assert.match((await moveIn([], 'wrong')).stderr, /the source server returned 403/);
  assert.match((await moveIn(['-source-raw'])).stderr, /is Holdfast.*snapshot/);
  assert.match((await moveIn(['-source-ca-cert='])).stderr, /x509: .*-source-ca-cert/s);
  assert.match((await moveIn([], here.rootToken, here)).stderr, /the same cluster/);
});

test('a closed sys/raw of a Vault names the setting that opens it', async () => {
  await using vault = await fakeServer();
  vault.answer('GET /v1/sys/mounts', { status: 200, body: '{"data":{"sys/":{"uuid":"u"}}}' });
  vault.answer('GET /v1/sys/import/journal/none', { status: 403, body: '{"errors":["permission denied"]}' });
  assert.match(
    (await moveIn([`-source-address=${vault.address}`, '-source-raw'])).stderr,
    /raw_storage_endpoint/,
  );
});

test('the report advises a snapshot for what a Holdfast hides', async () => {
  await old.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await old.must('POST', 'transit/keys/app', {});
  const { stdout } = await moveIn(['-dry-run']);
  assert.match(stdout, /not exportable.*a snapshot/);
  assert.doesNotMatch(stdout, /-source-raw/);
});

test('equal secrets have nothing in common in the journal', async () => {
  await old.must('POST', 'sys/mounts/plain', { type: 'kv' });
  for (const name of ['a', 'b']) await old.must('POST', `plain/${name}`, { pin: '1234' });
  await moveIn();
  const uuid = async (site: typeof old, path: string) => (await site.read('sys/mounts'))[path].uuid;
  const section = hash(
    'sha256',
    JSON.stringify([await uuid(old, 'sys/'), await uuid(here, 'plain/'), '', '']),
  );
  const { a, b } = (await here.read(`sys/import/journal/${section.slice(0, 32)}`)).entries;
  assert.deepEqual(
    a.split(' ').filter((part: string) => b.includes(part)),
    [],
  );
  assert.match((await moveIn()).stdout, /Changes: 0/);
});

test('unknown settings and Sentinel policies of an Enterprise server hold back what they restrict, and its lease count quotas come along', async () => {
  await using vault = await fakeServer();
  const shows = (path: string, data: object) =>
    vault.answer(`GET /v1/${path}`, { status: 200, body: JSON.stringify({ data }) });
  const holds = (folder: string, items: Record<string, object>) => {
    for (const path of [folder, `${folder}/`]) shows(`${path}?list=true`, { keys: Object.keys(items) });
    for (const [name, data] of Object.entries(items)) shows(`${folder}/${name}`, data);
  };
  const kv = (accessor: string, config = {}) => ({ type: 'kv', accessor, config });
  shows('sys/mounts', {
    'sys/': { type: 'system', uuid: 'enterprise' },
    'free/': kv('kv_00000001'),
    'governed/': kv('kv_00000002'),
    'newer/': kv('kv_00000003', { allowed_networks: ['10.0.0.0/8'] }),
  });
  shows('sys/auth', { 'machines/': { type: 'approle', accessor: 'auth_approle_00000001' } });
  holds('auth/machines/role', {
    plain: { bind_secret_id: true, token_strictly_bind_ip: false },
    bound: { bind_secret_id: true, token_bound_regions: ['eu'] },
    watched: { bind_secret_id: true, token_policies: ['office-hours'] },
  });
  holds('sys/policies/rgp', { 'office-hours': {} });
  holds('sys/policies/egp', {
    cidr: { enforcement_level: 'hard-mandatory', paths: ['governed/prod/*'] },
    hint: { enforcement_level: 'advisory', paths: ['*'] },
  });
  holds('sys/quotas/lease-count', {
    all: {
      counter: 7,
      inheritable: true,
      max_leases: 900,
      name: 'all',
      path: '',
      role: '',
      type: 'lease-count',
    },
  });
  const { status, stdout } = await moveIn([`-source-address=${vault.address}`, '-format=json']);
  const report = JSON.parse(stdout);
  const paths = (rows: { path: string }[]) => rows.map(({ path }) => path);
  assert.equal(status, 2);
  assert.deepEqual(paths(report.changes), [
    'auth/machines/role/plain',
    'sys/auth/machines/',
    'sys/mounts/free/',
    'sys/quotas/lease-count/all',
  ]);
  assert.deepEqual(paths(report.failed), [
    'auth/machines/role/bound',
    'auth/machines/role/watched',
    'sys/mounts/governed/',
    'sys/mounts/newer/',
  ]);
  assert.deepEqual(paths(report.left_behind.filter(({ omitted }: { omitted: boolean }) => omitted)), [
    'sys/policies/egp/cidr',
    'sys/policies/egp/hint',
    'sys/policies/rgp/office-hours',
  ]);
});
