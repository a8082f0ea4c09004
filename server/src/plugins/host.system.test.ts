import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import {
  chmodSync,
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { Log } from '@holdfast/core/base/env';
import type { PluginBinary } from '@holdfast/core/base/plugins';
import { createScope } from '@holdfast/core/base/scope';
import koffi from 'koffi';
import { startGuard } from '../process/guard.ts';
import { systemClock, systemTimers } from '../process/system-env.ts';
import { Binaries } from './binaries.ts';
import { startChild } from './child.ts';
import { createIdentity } from './identity.ts';
import { pluginsOnDemand } from './on-demand.ts';
import { memoryHost } from './testing/host.ts';
import { wrapIdentity } from './unwrap.ts';

const PLUGIN = `exec '${process.execPath}' '${join(import.meta.dirname, 'testing/plugin-main.ts')}' "$@"`;

function stage(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'hf-'));
  const config = { directory: join(root, 'bin'), tmpdir: join(root, 'run') };
  for (const folder of Object.values(config)) mkdirSync(folder);
  const { signal, end } = createScope();
  t.after(() => end().then(() => rmSync(root, { recursive: true, force: true })));
  const log: Log = { write: () => undefined, named: () => log };
  const env = { log, clock: systemClock(), timers: systemTimers() };
  const at = (name: string) => join(config.directory, name);
  const install = (script: string, command = 'p') => {
    const content = `#!/bin/sh\n${script}\n`;
    writeFileSync(at(command), content, { mode: 0o700 });
    return { name: command, command, sha256: hash('sha256', content), args: [], env: [] };
  };
  const deps = { env, binaries: new Binaries(config), tmpdir: config.tmpdir, apiLevel: '2.0.1' };
  return { config, deps, plugins: pluginsOnDemand(env, config, deps.apiLevel), at, install, signal };
}

test('only an executable file inside the directory, with its checksum, passes', async (t) => {
  const { plugins, at, install } = stage(t);
  const { sha256 } = install('');
  for (const name of ['../bin-other', 'plain']) install('', name);
  install('exit', 'changed');
  chmodSync(at('plain'), 0o600);
  symlinkSync('p', at('inner'));
  symlinkSync('../bin-other', at('outer'));
  execFileSync('mkfifo', [at('pipe')]);
  const refused = ['outer', '../bin-other', '../absent', at('p'), '.', '', 'pipe', 'a\0'];
  const cases = {
    ok: ['p', 'inner'],
    missing: ['absent', 'p/x'],
    checksum: ['changed'],
    'not-executable': ['plain'],
    refused,
  };
  assert.match((await plugins.check({ command: at('p'), sha256 }))?.message ?? '', /name of the file/);
  for (const [kind, commands] of Object.entries(cases))
    for (const command of commands)
      assert.equal((await plugins.check({ command, sha256 }))?.kind ?? 'ok', kind, command);
});

test('the owner and mode are required of the directory and the file', async (t) => {
  const { config, at, install } = stage(t);
  const binary = install('');
  const uid = process.getuid?.() ?? 0;
  const problem = async (rules: object) =>
    (await new Binaries({ ...config, ...rules }).check(binary))?.message ?? '';
  chmodSync(config.directory, 0o750);
  assert.match(await problem({ uid: uid + 1 }), /plugin_file_uid/);
  assert.match(await problem({ mode: 0o700 }), /^plugin_directory has mode 750/);
  assert.match(await problem({ mode: 0o750 }), /^"p" has mode 700/);
  chmodSync(at('p'), 0o750);
  assert.equal(await problem({ uid, mode: 0o750 }), '');
});

test('a file that is replaced or rewritten after its hash does not run', async (t) => {
  if (process.platform !== 'linux') return;
  const { config, deps, install, signal } = stage(t);
  const started = (change: () => void) => {
    class Racing extends Binaries {
      override open = (binary: PluginBinary) => super.open(binary).finally(change);
    }
    return startChild({ ...deps, binaries: new Racing(config) }, install('exit 1'), {}, signal);
  };
  await assert.rejects(
    started(() => install('exit 22')),
    /changed while it was verified/,
  );
  const child = await started(() => {
    renameSync(config.directory, `${config.directory}.old`);
    mkdirSync(config.directory);
    install('exit 2');
  });
  assert.equal(await child.exited, 'exit status 1');
  assert.deepEqual(readdirSync(config.tmpdir), []);
});

test('a plugin gets its args and env, and no variable or descriptor of the server', async (t) => {
  if (process.platform !== 'linux') return;
  const { deps, config, install, signal } = stage(t);
  const inheritable = koffi.load(null).func('int open(const char *path, int flags)')(config.directory, 0);
  t.after(() => closeSync(inheritable));
  const script = install(
    `echo "$1"; stat -c %a "$TMPDIR"; [ -d /proc/$$/fd/${inheritable} ] && echo inherited; tr '\\0' '\\n' </proc/$$/environ`,
  );
  const child = await startChild(
    deps,
    { ...script, args: ['a $b'], env: ['A=b=c', 'OURS=no'] },
    { OURS: 'yes' },
    signal,
  );
  assert.deepEqual((await text(child.stdout)).trim().split('\n'), [
    'a $b',
    '700',
    `TMPDIR=${child.folder}`,
    'A=b=c',
    'OURS=yes',
    `PLUGIN_UNIX_SOCKET_DIR=${child.folder}`,
  ]);
  await child.exited;
});

test('a wrapper script finds the files beside it, and the variables of the node override the registered ones', async (t) => {
  const { deps, config, at, install, signal } = stage(t);
  install('echo "$HTTPS_PROXY $OTHER"', 'real');
  const wrapper = { ...install('exec "$(dirname "$0")/real"'), env: ['HTTPS_PROXY=catalog', 'OTHER=kept'] };
  const child = await startChild({ ...deps, variables: { HTTPS_PROXY: 'node' } }, wrapper, {}, signal);
  assert.equal(await text(child.stdout), 'node kept\n');
  await child.exited;
  assert.ok(existsSync(at('real')));

  const proxies = ['HTTPS_PROXY', 'http_proxy', 'ALL_PROXY'];
  const plugins = pluginsOnDemand(deps.env, { ...config, proxies, variables: { HTTP_PROXY: '' } }, '');
  assert.deepEqual(plugins.withheldProxies(wrapper), ['ALL_PROXY']);
});

test('the guard kills the children of a plugin too', async (t) => {
  const { config } = stage(t);
  const child = spawn('/bin/sh', ['-c', '(echo; sleep 30; echo survived >&2) & wait'], { detached: true });
  const printed = text(child.stderr);
  const guard = startGuard(config.tmpdir);
  guard.watch(child.pid);
  await once(child.stdout, 'data');
  await guard.close();
  assert.equal(await printed, '');
  assert.equal(existsSync(config.tmpdir), false);
});

test('a failed start names its reason, keeps the output from clients, and leaves nothing', async (t) => {
  const { config, plugins, install, signal } = stage(t);
  const says = (line: string) => `echo "${line}"; sleep 60`;
  for (const [script, message] of [
    ['echo secret >&2; exit 7', /^it exited before its handshake \(exit status 7\); see the server's log$/],
    [says('1|4|unix|$TMPDIR/s|grpc|'), /version 4 of the database protocol/],
    [says('1|5|unix|$TMPDIR/s|netrpc|'), /does not speak gRPC/],
    [says('1|5|unix|$TMPDIR/../s|grpc|'), /does not listen on a Unix socket in/],
    [says('1|5|unix|$TMPDIR/s|grpc|'), /does not use TLS/],
    [`set other-certificate; ${PLUGIN}`, /certificate/],
  ] as const)
    await assert.rejects(plugins.startDatabase(install(script), signal), { kind: 'unreached', message });
  assert.deepEqual(readdirSync(config.tmpdir), []);
});

test('mounts share a process but no storage, and each failure has its kind', async (t) => {
  const { config, plugins, install, signal } = stage(t);
  const running = await plugins.startBackend(install(PLUGIN), signal);
  const mount = (json: string) =>
    running.setup({ uuid: '', config: {}, host: memoryHost(new Map([['k', Buffer.from(json)]])) }, signal);
  const [a, b, c] = await Promise.all([mount('{"a":9007199254740993}'), mount('{"b":1}'), mount('{}')]);
  const ask = async (operation: string, backend = a, until = signal) =>
    JSON.stringify((await backend.handle({ operation, path: 'k' }, until)).response?.data);
  assert.deepEqual([running.multiplexes, a.type, a.version, a.paths.root], [true, 'auth', '', []]);
  assert.equal(await ask('read', b), '{"b":1}');
  await b.cleanup(signal);
  await assert.rejects(ask('read', b), { kind: 'refused' });
  await assert.rejects(ask('other-certificate', c), { kind: 'refused' });
  await assert.rejects(ask('fail'), { kind: 'refused', message: 'failed as asked' });
  await assert.rejects(ask('oversize'), { kind: 'unknown', message: /larger than max/ });
  const impatient = createScope();
  const given = assert.rejects(ask('hang', a, impatient.signal), { name: 'ScopeEnded' });
  const cut = assert.rejects(ask('hang'), { kind: 'unknown' });
  assert.equal(await ask('read'), '{"a":9007199254740993}');
  await Promise.all([impatient.end(), given]);
  await Promise.all([assert.rejects(ask('crash'), { kind: 'unknown' }), cut]);
  assert.match(await running.exited, /the plugin has exited/);
  await assert.rejects(ask('read'), { kind: 'unreached' });
  await assert.rejects(mount('{}'), { kind: 'unreached' });
  assert.deepEqual(readdirSync(config.tmpdir), []);
});

test('a wrapped key is given once, and only for its token', async (t) => {
  const { token, close } = await wrapIdentity(createIdentity());
  t.after(close);
  const { addr } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
  const unwrap = async (shown: string) =>
    (await fetch(`${addr}/v1/sys/wrapping/unwrap`, { method: 'PUT', headers: { 'x-vault-token': shown } }))
      .status;
  assert.deepEqual([await unwrap('other'), await unwrap(token), await unwrap(token)], [403, 200, 403]);
});
