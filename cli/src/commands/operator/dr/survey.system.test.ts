import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { NODE_FAULTS } from '@holdfast/api/node-health';
import { cachePath, writeCache } from '../../../cache-folder.ts';
import { run } from '../../../run.ts';
import { type FakeServer, fakeServer } from '../../../testing/fake-server.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';

const DR = 'GET /v1/sys/replication/dr';
const HEALTH = 'GET /v1/sys/health?faults=true';
const json = (body: object, status = 200) => ({ status, body: JSON.stringify(body) });

/** The secondary `b` has no link to `a`, which serves. It reports no health of nodes. */
function cutOff(a: FakeServer, b: FakeServer, { linked = a.address, id = 'a' } = {}): void {
  const clusters = [
    { cluster_name: 'b', cluster_id: 'b', api_address: b.address, state: 'standby', this_cluster: true },
    { cluster_name: 'a', cluster_id: 'a', api_address: a.address, state: 'unreachable' },
  ];
  const verdict = { checks: [{ name: 'link', state: 'warn' }] };
  b.answer(
    `${DR}/status`,
    json({ data: { mode: 'secondary', primaries: [{ api_address: linked }], verdict } }),
  );
  b.answer(`${DR}/serving`, json({ data: { clusters } }));
  b.answer(HEALTH, json({ sealed: false, replication_dr_mode: 'secondary', cluster_id: 'b' }, 472));
  a.answer(HEALTH, json({ sealed: false, replication_dr_mode: 'primary', cluster_id: id }));
}

async function status(server: FakeServer, token = '', ...flags: string[]) {
  const host = pretendedHost({
    env: { VAULT_ADDR: server.address, VAULT_TOKEN: token, VAULT_MAX_RETRIES: '0', NO_COLOR: '1' },
    person: true,
  });
  const code = await run(host, 'holdfast', ['operator', 'dr', 'status', ...flags]);
  return { code, text: host.out() + host.err() };
}

test('no failover is advised while this machine sees the primary serve', async () => {
  await using a = await fakeServer();
  await using b = await fakeServer();
  cutOff(a, b);
  assert.match((await status(b)).text, /^Next step: +Do not fail over/m);
  a.answer(HEALTH, 'silence');
  assert.ok((await status(b)).text.includes(`holdfast operator dr failover -address=${b.address}\n`));
});

test('only a batch token goes to another site, at a confirmed address with the expected cluster', async () => {
  await using a = await fakeServer();
  await using b = await fakeServer();
  for (const [token, change, isSent] of [
    ['hvb.x', {}, true],
    ['hvs.x', {}, false],
    ['hvb.x', { linked: b.address }, false],
    ['hvb.x', { id: 'other' }, false],
  ] as const) {
    cutOff(a, b, change);
    await status(b, token);
    assert.equal(
      a.takeAsked().some(({ headers }) => headers['x-vault-token']),
      isSent,
    );
  }
});

test('a terminal gets the tables and then the summary, and JSON gains the summary', async () => {
  await using a = await fakeServer();
  await using b = await fakeServer();
  cutOff(a, b);
  assert.match((await status(b)).text, /^Key .*\nMode +secondary\n.*\nHealth:/s);
  const { data } = JSON.parse((await status(b, '', '-format=json')).text);
  assert.deepEqual([data.mode, data.summary.problems[0].kind], ['secondary', 'link-down']);
});

test('the brief status is only the summary, and fits one screen however much is wrong', async () => {
  await using a = await fakeServer();
  await using b = await fakeServer();
  cutOff(a, b);
  b.answer(
    HEALTH,
    json({ sealed: false, replication_dr_mode: 'secondary', cluster_id: 'b', faults: NODE_FAULTS }, 472),
  );
  const { code, text } = await status(b, '', '-brief');
  assert.equal(code, 0);
  assert.match(text, /^Health: .*\nNext step: /s);
  assert.ok(text.trimEnd().split('\n').length <= 21, text);
  assert.deepEqual(Object.keys(JSON.parse((await status(b, '', '-brief', '-format=json')).text).data), [
    'summary',
  ]);
});

test('a node or load balancer without a status keeps its exit code, and gets a next step', async () => {
  await using server = await fakeServer();
  server.answer(`${DR}/status`, json({ errors: ['Vault is sealed'] }, 503));
  for (const [health, step] of [
    [json({ sealed: true }, 503), /unseal this server first.*operator unseal -address=/s],
    [
      json({ sealed: true, storage_problem: 'no quorum', storage_problem_code: 'no-quorum' }, 503),
      /^(?!.*unseal).*Start the missing voters/s,
    ],
    [json({ sealed: true, seal_state: 'waiting' }, 503), /^(?!.*operator unseal).*Repair its key service/s],
    [{ status: 503, body: '<html>' }, /-address of another.*^Runbook: +\/ui\/manual\/\S+ on any node/ms],
  ] as const) {
    server.answer(HEALTH, health);
    const { code, text } = await status(server);
    assert.equal(code, 2);
    assert.match(text, step);
  }
});

test('a slow node gets an interim summary, and its late status is a success', async () => {
  await using server = await fakeServer();
  const warned = Promise.withResolvers<string>();
  server.answer(HEALTH, json({ sealed: false }));
  server.answer(`${DR}/status`, () => warned.promise.then(() => json({ data: { mode: 'disabled' } })));
  const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
  const stderr = { isTerminal: false, write: warned.resolve };
  assert.equal(await run({ ...host, stderr }, 'holdfast', ['operator', 'dr', 'status']), 0);
  assert.match(await warned.promise, /^Health:.*Still waiting/s);
  assert.match(host.out(), /^Mode +disabled$/m);
});

test('the error of a dead node lists its cluster as serving if another node has taken over', async () => {
  await using dead = await fakeServer();
  await using live = await fakeServer();
  using home = mkdtempDisposableSync(join(tmpdir(), 'holdfast-status-'));
  for (const route of [`${DR}/status`, HEALTH]) dead.answer(route, 'hang-up');
  live.answer(`${DR}/status`, json({ data: { mode: 'primary', cluster_name: 'a' } }));
  live.answer(HEALTH, json({ sealed: false, replication_dr_mode: 'primary', cluster_id: 'a' }));
  const host = pretendedHost({
    env: { VAULT_ADDR: dead.address, VAULT_MAX_RETRIES: '0' },
    homeDirectory: home.path,
  });
  const site = {
    cluster_name: 'a',
    cluster_id: 'a',
    api_address: dead.address,
    nodes: [dead.address, live.address],
  };
  writeCache(host, cachePath(host, `${dead.address}.json`), JSON.stringify([site]));
  assert.equal(await run(host, 'holdfast', ['operator', 'dr', 'status']), 2);
  assert.match(host.err(), new RegExp(`^a +serving +${live.address} .*^Health:`, 'ms'));
});

test('a primary that leads another replication set has left, also for a node that cannot reach it or is dead', async () => {
  await using a = await fakeServer();
  await using b = await fakeServer();
  using home = mkdtempDisposableSync(join(tmpdir(), 'holdfast-status-'));
  const dr = async (command: string) => {
    const env = { VAULT_ADDR: b.address, VAULT_MAX_RETRIES: '0' };
    const host = pretendedHost({ env, homeDirectory: home.path });
    await run(host, 'holdfast', ['operator', 'dr', command]);
    return host.out() + host.err();
  };
  const healthIn = (replication_dr_set_id: string, replication_dr_mode: string) =>
    json({ sealed: false, replication_dr_mode, replication_dr_set_id });
  cutOff(a, b);
  b.answer(HEALTH, healthIn('set', 'secondary'));
  a.answer(HEALTH, healthIn('other', 'primary'));
  a.answer(`${DR}/status`, json({ data: { mode: 'primary', cluster_id: 'other' } }));
  assert.match(await dr('serving'), /serves now, outside this replication set/);
  for (const route of [`${DR}/status`, `${DR}/serving`, HEALTH]) b.answer(route, 'hang-up');
  assert.match(await dr('status'), /serves now, outside this .*^Problem: +a has left this replication set/ms);

  // Replication was set up again since the cache was written.
  a.answer(HEALTH, healthIn('other', 'secondary'));
  a.answer(`${DR}/status`, json({ data: { mode: 'secondary', cluster_id: 'other' } }));
  for (const command of ['status', 'serving']) assert.doesNotMatch(await dr(command), /\bleft\b/);
});
