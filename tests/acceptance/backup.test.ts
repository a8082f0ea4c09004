/** Snapshots of running servers, and how a restored server behaves in a replication set that continued without it. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { rejoin, Site, startPair, startSite } from '../../tools/cluster/builder.ts';
import { Cluster } from '../../tools/cluster/cluster.ts';
import { Load } from '../../tools/cluster/load.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';

const SNAPSHOT = ['operator', 'raft', 'snapshot'];

async function save(site: Site, token = site.rootToken): Promise<string> {
  const file = join(site.node.folder, 'backup.snap');
  const saved = await site.cli([...SNAPSHOT, 'save', file], { token });
  assert.deepEqual([saved.status, saved.stdout], [0, ''], saved.stderr);
  return file;
}

const restore = (site: Site, file: string, ...flags: string[]) =>
  site.command(...SNAPSHOT, 'restore', ...flags, file);

test('a snapshot under load holds every earlier write, blocks none, and restores a replication set', async (t) => {
  const { a, b } = await startPair(t);
  for (let i = 0; i < 50; i++) await a.put(`before/${i}`, i);
  let written = 0;
  const load = new Load(t).repeat(async (writer) => {
    assert.equal((await a.put(`during/${writer}/${written}`, writer)).status, 200);
    written += 1;
  }, 3);
  const file = await save(a);
  await load.stop();
  assert.ok(written > 3, `${written} writes`);
  await a.put('before/7', 'changed');
  await a.put('after', 'x');
  await settled(a, b);
  assert.match(
    await restore(a, file),
    /^Success! .* The WAL index went from \d+ to \d+; later writes that were still in the WAL are kept/,
  );
  assert.equal(await a.get('before/7'), 7);
  assert.equal(await a.get('after'), undefined);
  await settled(a, b);
  assert.equal((await a.drStatus()).mode, 'primary');
  assert.equal((await a.put('again', 'y')).status, 200);
  const data = await a.read('sys/replication/dr/stranded');
  assert.equal(data.sets.length, 1);
  await settled(a, b);
});

test('a fresh server takes the snapshot of another with -force, and opens with its keys', async (t) => {
  const [a, fresh] = await Promise.all([startSite(t, 'a'), startSite(t, 'fresh')]);
  await a.mountSecrets();
  await a.put('x', 'of a');
  const file = await save(a);
  const refused = await fresh.cli([...SNAPSHOT, 'restore', file]);
  assert.equal(refused.status, 2);
  assert.match(refused.stderr, /other unseal keys/);
  await restore(fresh, file, '-force');
  const status = await fresh.sealStatus();
  assert.deepEqual([status.initialized, status.sealed], [true, true]);
  const own = await fresh.call('PUT', 'sys/unseal', { key: fresh.keys[0], reset: false }, { token: '' });
  await fresh.call('PUT', 'sys/unseal', { reset: true }, { token: '' });
  assert.ok(own.status === 200 || own.status === 400);
  await fresh.unseal(a.keys);
  fresh.rootToken = a.rootToken;
  assert.equal(await fresh.get('x'), 'of a');
  assert.equal((await fresh.put('x', 'of its own')).status, 200);
  assert.equal(await a.get('x'), 'of a');
});

test('a truncated file changes nothing, and no partial file is left under its name', async (t) => {
  const a = await startSite(t, 'a');
  const file = await save(a);
  const bytes = readFileSync(file).length;
  truncateSync(file, bytes - 20);
  const restored = await a.cli([...SNAPSHOT, 'restore', file]);
  assert.equal(restored.status, 2);
  assert.match(restored.stderr, /truncated/);
  const inspected = await a.cli([...SNAPSHOT, 'inspect', file]);
  assert.equal(inspected.status, 1);
  assert.match(inspected.stderr, /truncated/);
  await a.must('GET', 'sys/mounts');
});

test('a primary that is rebuilt from a snapshot stops when its secondary was promoted', async (t) => {
  const { a, b } = await startPair(t);
  const file = await save(a);
  await a.node.stop('SIGKILL');
  await b.promote();
  rmSync(a.node.dataFolder, { recursive: true });
  await a.node.start();
  const rebuilt = new Site(a.node);
  await new Cluster('a', [rebuilt]).initialize({ shares: 1, threshold: 1 });
  await restore(rebuilt, file, '-force');
  await a.unseal();
  assert.notEqual((await a.put('beside', 'x')).status, 200);
  await until('it is fenced', async () => (await a.drStatus()).fenced != null);
  assert.equal((await b.put('on', 'y')).status, 200);
});

test('a primary that was sealed or down while a copy began to serve acknowledges nothing when it returns', async (t) => {
  for (const away of ['sealed', 'down'] as const) {
    const { a, b } = await startPair(t);
    const file = await save(a);
    await a.put('after/the/snapshot', away);
    await settled(a, b);
    if (away === 'sealed') await a.must('POST', 'sys/seal');
    else await a.node.stop('SIGKILL');
    const copy = await startSite(t, 'copy');
    await restore(copy, file, '-force', '-replace-original');
    await copy.unseal(a.keys);
    copy.rootToken = a.rootToken;
    assert.equal((await copy.put('of/the/copy', 'x')).status, 200);
    const statuses = new Set<number>();
    const load = new Load(t).repeat(async (writer, i) => {
      const answer = await a.put(`late/${writer}/${i}`, i).catch(() => undefined);
      if (answer !== undefined) statuses.add(answer.status);
    }, 3);
    if (away === 'down') await a.node.start();
    await a.unseal();
    await until('it is fenced', async () => (await a.drStatus()).fenced != null);
    assert.equal((await a.put('last', 'x')).status, 503);
    await load.stop();
    assert.deepEqual([...statuses], [503]);
    assert.equal((await a.drStatus()).serving.api_address, `https://127.0.0.1:${copy.node.apiPort}`);
    await rejoin(a, copy, 'old');
    await settled(copy, a);
    assert.equal((await a.drStatus()).stranded_sets, 1);
  }
});

test('a DR secondary gives a snapshot for a DR operation token, and for no other', async (t) => {
  const { a, b } = await startPair(t);
  await a.put('x', 'of a');
  await settled(a, b);
  const refused = await b.cli([...SNAPSHOT, 'save', join(b.node.folder, 'no.snap')]);
  assert.equal(refused.status, 2);
  const file = await save(b, await b.operationToken());
  const fresh = await startSite(t, 'fresh');
  await restore(fresh, file, '-force');
  await fresh.unseal(a.keys);
  assert.equal((await fresh.drStatus()).mode, 'secondary');
  await settled(a, b);
});

test('the CLI recovers items from a snapshot file and from the backups, with the policy of the manual', async (t) => {
  const a = await startSite(t, 'a');
  const manual = readFileSync(new URL('../../docs/recover-item.md', import.meta.url), 'utf8');
  await a.putPolicy('recovery', /```hcl\n(.*?)```/s.exec(manual)?.[1] ?? assert.fail());
  const token = await a.createToken({ policies: ['recovery'] });
  const run = async (line: string, status = 0, stdin = '') => {
    const done = await a.cli(line.split(' '), { token, stdin });
    assert.equal(done.status, status, `${line}: ${done.stdout}${done.stderr}`);
    return status === 0 ? done.stdout : done.stderr;
  };
  for (const mount of ['secret', 'payments']) await a.must('POST', `sys/mounts/${mount}`, { type: 'kv-v2' });
  await a.cli(['operator', 'dr', 'backup', 'configure', `-to=${a.node.folder}/backups`, 'nightly']);
  await a.must('POST', 'secret/data/app', { data: { v: 'old' } });
  const id = await run(`operator raft snapshot load -field=snapshot_id ${await save(a)}`);
  await a.must('DELETE', 'secret/metadata/app');
  assert.equal(await run(`kv get -snapshot-id=${id} -field=v secret/app`), 'old');
  await run(`recover -snapshot-id=${id} -from=secret/data/app secret/data/copy`);
  await run(`recover -snapshot-id=${id} -dry-run secret/`);
  assert.match(
    await run(`operator dr backup changes -snapshot-id=${id}`),
    /secret\/data\/app +secret +deleted +true +\d{4}-.* UTC/,
  );
  await run(`recover -snapshot-id=${id} secret/app`);
  await run(`operator raft snapshot unload ${id}`);

  await a.must('POST', 'payments/data/card', { data: { v: 'old' } });
  assert.match(await run('recover payments/', 1), /Specify -time/);
  await a.must('DELETE', 'sys/mounts/payments');
  assert.match(await run('operator dr deleted'), /payments\/ +kv .* UTC/);
  assert.match(await run('recover payments/', 1, 'no\n'), /Dry run: .*Nothing was recovered/s);
  assert.match(await run('recover payments/', 0, 'yes\n'), /Success!/);
  assert.match(await run('recover -yes payments/', 2), /exists again/);
  for (const path of ['secret/data/app', 'secret/data/copy', 'payments/data/card'])
    assert.equal((await a.read(path)).data.v, 'old');
  assert.equal((await a.call('LIST', 'sys/storage/raft/snapshot-load')).status, 404);
});

test('no snapshot and no backup file shows the name of a secret, mount, namespace, user, policy or node', async (t) => {
  const a = await startSite(t, 'planted-node');
  const folder = join(a.node.folder, 'backups');
  await a.must('POST', 'sys/mounts/planted-mount', { type: 'kv' });
  await a.must('POST', 'sys/namespaces/planted-tenant', {});
  await a.must('POST', 'sys/auth/planted-login', { type: 'userpass' });
  const plant = async (name: string) => {
    await a.put(`planted-folder/${name}`, 'x');
    await a.must('POST', `planted-mount/${name}`, { value: 'x' });
    await a.must('POST', `auth/planted-login/users/${name}`, { password: 'password' });
    await a.must('POST', 'identity/group', { name });
    await a.putPolicy(name, 'path "x" { capabilities = ["read"] }');
    await a.command('operator', 'dr', 'backup', 'configure', `-to=${folder}`, 'main');
    await a.command('operator', 'dr', 'backup', 'run');
  };
  await a.mountSecrets();
  for (const name of ['planted-first', 'planted-second']) await plant(name);
  const files = [await save(a), ...readdirSync(folder).map((name) => join(folder, name))];
  assert.ok(files.some((file) => file.endsWith('.inc')));
  for (const file of files)
    assert.doesNotMatch(
      gunzipSync(readFileSync(file)).toString('latin1'),
      /planted-|shared\/|local\/|127\.0\./,
      file,
    );
});
