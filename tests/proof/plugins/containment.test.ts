/** A real plugin process that misbehaves, and the moments at which none may run. */
import assert from 'node:assert/strict';
import { appendFileSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { follow, joinPerformanceSet, type Site, startSite } from '../../../tools/cluster/builder.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { until } from '../../../tools/cluster/node.ts';
import { PluginDirectory } from '../../../tools/cluster/plugin-directory.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { needPlugin } from '../../../tools/need.ts';
import { familyOf, procFile } from '../../../tools/processes.ts';
import { isolate } from '../../isolation.ts';

isolate(() => needPlugin('test-plugin'));

const LOG_BYTES_MAX = 2_000_000;

/** A server with the binary in a directory of its own. */
async function startHost(t: TestContext) {
  const directory = new PluginDirectory();
  t.after(() => directory[Symbol.dispose]());
  const binary = directory.add(needPlugin('test-plugin'));
  const launch = { env: { OF_THE_SERVER: 'private' } };
  const site = await startSite(t, 'host', { extraConfig: directory.setting, launch });
  /** Registers the plugin as `name`, and mounts it there. */
  async function mount(name: string): Promise<void> {
    await site.must('POST', `sys/plugins/catalog/secret/${name}`, { ...binary, args: ['-mounted'] });
    await site.must('POST', `sys/mounts/${name}`, { type: name });
    await pidAt(site, name);
  }
  return { site, directory, binary, mount };
}

/** Waits until the mount serves. */
function pidAt(site: Site, mount: string): Promise<number> {
  return eventually(async () => (await site.read(`${mount}/process`)).pid);
}

/** A zombie has no command line. */
const isPlugin = (pid: number): boolean => procFile(pid, 'cmdline').includes('-mounted');
const pluginsOf = ({ node }: Site) => familyOf(node.pid ?? assert.fail()).filter(isPlugin);
const ended = (pid: number) => until(`the plugin ${pid} has ended`, async () => !isPlugin(pid));

test('a plugin is contained', async (t) => {
  const { site, directory, binary, mount } = await startHost(t);
  await mount('faulty');
  await mount('sound');
  const sound = await pidAt(site, 'sound');

  await t.test('only a file in the directory with the registered checksum runs', async () => {
    symlinkSync(needPlugin('test-plugin'), join(directory.path, 'link'));
    const before = pluginsOf(site);
    for (const wrong of [
      { sha256: '0'.repeat(64) },
      { command: 'link' },
      { command: needPlugin('test-plugin') },
    ]) {
      await site.call('POST', 'sys/plugins/catalog/secret/wrong', {
        ...binary,
        args: ['-mounted'],
        ...wrong,
      });
      await site.call('POST', 'sys/mounts/wrong', { type: 'wrong' });
      assert.ok((await site.statusOf('wrong/process')) >= 400, JSON.stringify(wrong));
    }
    assert.deepEqual(pluginsOf(site), before);
  });

  await t.test("it has none of the server's environment", async () => {
    const { env } = await site.read('faulty/process');
    assert.doesNotMatch(env.join('\n'), /OF_THE_SERVER|HOLDFAST_TEST/);
  });

  await t.test('its storage keys stay in their mount', async () => {
    await site.must('POST', 'sys/mounts/sibling', { type: 'faulty' });
    await site.must('POST', 'sibling/storage/key', { value: 'own' });
    const { uuid } = await site.read('sys/mounts/sibling');
    for (const key of ['key', `../../${uuid}/raw/key`, `/logical/${uuid}/raw/key`]) {
      assert.ok((await site.statusOf(`faulty/storage/x?key=${key}`)) >= 400, key);
      await site.call('POST', 'faulty/storage/x', { key, value: 'foreign' });
    }
    assert.equal((await site.read('sibling/storage/key')).value, 'own');
  });

  await t.test('a secrets engine logs nobody in', async () => {
    await site.must('POST', 'faulty/storage/users/ann', { value: 'password' });
    const { json } = await site.tryLogin('faulty/login', { name: 'ann', password: 'password' });
    assert.ok(!json.auth?.client_token);
  });

  await t.test('a crash fails its request, and the plugin restarts', async () => {
    const before = await pidAt(site, 'faulty');
    const { status, text } = await site.call('GET', 'faulty/fault/crash');
    assert.ok(status >= 500 && /plugin/.test(text), text);
    assert.notEqual(await pidAt(site, 'faulty'), before);
    assert.equal(await pidAt(site, 'sibling'), await pidAt(site, 'faulty'));
  });

  await t.test('floods are bounded, and no fault has reached another plugin', async () => {
    for (const flood of ['output', 'storage', 'response']) {
      const { status } = await site.call('POST', `faulty/fault/flood-${flood}`, {});
      if (flood === 'response') assert.ok(status >= 500);
      await pidAt(site, 'faulty');
    }
    assert.ok(statSync(site.node.logFile).size < LOG_BYTES_MAX);
    assert.equal(await pidAt(site, 'sound'), sound);
  });

  await t.test('a hanging request blocks neither writes nor a seal, which ends all plugins', async () => {
    const hanging = site.call('POST', 'faulty/fault/hang', {});
    await until('the request hangs', async () => (await site.statusOf('faulty/storage/hanging')) === 200);
    await site.must('POST', 'sound/storage/key', { value: 'written' });
    const running = pluginsOf(site);
    assert.ok(running.includes(sound));
    await site.must('PUT', 'sys/seal');
    assert.ok((await hanging).status >= 500);
    await Promise.all(running.map(ended));
    await site.unseal();
    const { checks } = await site.read('sys/replication/dr/readiness');
    assert.match(JSON.stringify(checks), /interrupted[^"]*faulty\//);
  });

  await t.test('a shutdown waits for a call', async () => {
    const slow = site.call('POST', 'sound/fault/slow', {});
    await until('the call runs', async () => (await site.statusOf('sound/storage/slow')) === 200);
    await site.restart();
    assert.equal((await slow).status, 204);
    assert.equal((await site.read('sound/storage/slow')).value, 'finished');
  });

  await t.test('no plugin outlives kill -9 of the server', async () => {
    const pid = await pidAt(site, 'sound');
    await site.stop('SIGKILL');
    await ended(pid);
  });
});

test('only a DR primary runs plugins, and a wrong binary closes only its mounts', async (t) => {
  const [{ site: a, mount }, { site: b, directory, binary }] = await Promise.all([
    startHost(t),
    startHost(t),
  ]);
  await mount('test');
  const { lease_id } = await a.must('GET', 'test/creds/one');
  await follow(a, b);
  await until('at most a trial start has run', async () => pluginsOf(b).length === 0);

  const pid = await pidAt(a, 'test');
  await settled(a, b);
  await a.must('POST', 'sys/replication/dr/primary/demote', {});
  await ended(pid);
  appendFileSync(join(directory.path, binary.command), 'changed');
  await b.promote();
  const { status, text } = await b.call('GET', 'test/process');
  assert.ok(status >= 500 && /checksum|SHA-256/i.test(text), text);

  directory.add(needPlugin('test-plugin'));
  await eventually(() => b.must('GET', 'test/storage/live/one'));
  await b.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
  assert.equal(await b.statusOf('test/storage/live/one'), 404);
});

test('on a performance secondary a plugin writes only local keys, and learns of replicated ones', async (t) => {
  const [{ site: a, mount, binary }, { site: b }] = await Promise.all([startHost(t), startHost(t)]);
  await mount('test');
  await a.must('POST', 'sys/plugins/catalog/auth/login', { ...binary, args: ['-auth'] });
  await a.must('POST', 'sys/auth/test', { type: 'login' });
  await a.must('POST', 'auth/test/storage/users/ann', { value: 'password' });
  await a.must('POST', 'sys/policy/app', {
    policy: 'path "test/*" { capabilities = ["create", "read", "update"] }',
  });
  await a.must('POST', 'test/storage/local/a', { value: 'a' });
  await joinPerformanceSet(a, b);
  const login = { name: 'ann', password: 'password', policy: 'app' };
  b.rootToken = (
    await eventually(() => b.must('POST', 'auth/test/login', login, { token: '' }))
  ).auth.client_token;
  assert.notEqual(await pidAt(b, 'test'), await pidAt(a, 'test'));

  for (const key of ['local/b', 'shared']) await b.must('POST', `test/storage/${key}`, { value: 'b' });
  const found = (site: Site) =>
    Promise.all(['local/a', 'local/b', 'shared'].map((key) => site.statusOf(`test/storage/${key}`)));
  assert.deepEqual(await found(a), [200, 404, 200]);
  assert.deepEqual(await found(b), [404, 200, 200]);
  await until('it is told', async () => (await b.read('test/process')).invalidated === 'shared');
});
