import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../run.ts';
import { fakeServer } from '../../testing/fake-server.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

const time = '2026-03-01T03:12:08Z';
const data = {
  deleted: [
    { path: 'again/', type: 'kv', time, existed_at: time, in_use: true },
    { path: 'pay$x/', type: 'kv', time, existed_at: time, in_use: false },
    { path: '-yes/', type: 'kv', time, existed_at: time, in_use: false },
  ],
  changes: [{ path: 'secret/app', kind: 'secret', change: 'deleted', recoverable: true }],
  next: '',
};

for (const [args, status, code, expected] of [
  [['-list'], 200, 0, /pay\$x\/ +kv +2026-03-01.*holdfast recover 'pay\$x\/'\n.*recover -list -time=/s],
  [['-list', '-namespace=team'], 200, 0, /recover -namespace=team\/ 'pay.*recover -namespace=team\/ -list/s],
  [['-list'], 403, 2, /Code: 403/],
  [['-list', '-snapshot-id=s'], 200, 0, /secret\/app +secret +deleted.*recover -snapshot-id=s PATH/s],
  [['pay$x/db'], 200, 1, /was deleted at 2026.*recover 'pay\$x\/'/s],
  [['--', '-yes/db'], 200, 1, /holdfast recover -- -yes\/\n/],
  [['-from=again/a', 'again/b'], 200, 1, /recover -dry-run -time="10m ago" -from=again\/a again\/b/],
] as const)
  test(`recover [${args}] with status ${status} only reads, and exits with ${code}`, async () => {
    await using server = await fakeServer();
    for (const path of ['deleted', 'changes?snapshot_id=s'])
      server.answer(`GET /v1/sys/recovery/${path}`, { status, body: JSON.stringify({ data }) });
    const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
    assert.equal(await run(host, 'holdfast', ['recover', ...args]), code);
    assert.match(code === 0 ? host.out() : host.err(), expected);
    assert.deepEqual(new Set(server.takeAsked().map(({ method }) => method)), new Set(['GET']));
  });

for (const [args, expected, paths] of [
  [[], /^Not enough arguments \(expected 1, got 0\)\n/, []],
  [['-time=10m ago'], /^Not enough arguments/, []],
  [['-list', '-yes', 'pay$x/'], /^-list takes no PATH/, []],
  [['-list', '-format=json'], /^-list needs -format=table/, []],
  [['secret/app'], /^Specify -time or -snapshot-id/, ['/v1/sys/recovery/deleted']],
] as const)
  test(`an incomplete recover [${args}] in a script spends no use of the token on advice`, async () => {
    await using server = await fakeServer();
    server.answer('GET /v1/sys/recovery/deleted', { status: 200, body: JSON.stringify({ data }) });
    const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
    assert.equal(await run(host, 'holdfast', ['recover', ...args]), 1);
    assert.match(host.err(), expected);
    assert.deepEqual(
      server.takeAsked().map(({ path }) => path),
      paths,
    );
  });

test('the suggested time lies in a recovery window', async () => {
  await using server = await fakeServer();
  const now = Date.now();
  const ago = (minutes: number) => new Date(now - minutes * 60_000).toISOString();
  server.answer('GET /v1/sys/recovery/deleted', { status: 200, body: JSON.stringify({ data }) });
  for (const [from, to, expected] of [
    [3, 0, ago(3)],
    [60, 0, '"10m ago"'],
    [60, 30, ago(30)],
  ] as const) {
    const windows = [
      { from: ago(900), to: ago(800) },
      { from: ago(from), to: ago(to) },
    ];
    const body = JSON.stringify({ data: { backups: [{ windows }] } });
    server.answer('GET /v1/sys/replication/dr/backup/status', { status: 200, body });
    for (const args of [['-list'], ['secret/app']]) {
      const host = pretendedHost({ env: { VAULT_ADDR: server.address }, typed: '' });
      await run(host, 'holdfast', ['recover', ...args]);
      const text = host.out() + host.err();
      assert.ok(text.includes(`-time=${expected}`), text);
    }
  }
});
