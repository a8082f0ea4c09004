import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandViews } from '@holdfast/core/replication/operations/status/commands';
import { run } from '../../../run.ts';
import { type FakeServer, fakeServer } from '../../../testing/fake-server.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';

async function shown(
  server: FakeServer,
  data: Readonly<Record<string, unknown>>,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  server.answer('GET /v1/sys/replication/dr/status', { status: 200, body: JSON.stringify({ data }) });
  const host = pretendedHost({ env: { VAULT_ADDR: server.address, ...env } });
  assert.equal(await run(host, 'vault', ['operator', 'dr', 'status']), 0, host.err());
  return host.out();
}

test('without replication the commands are shown that the server would allow', async () => {
  await using server = await fakeServer();
  const text = await shown(server, { mode: 'disabled' });
  const allowed = commandViews('disabled').filter((view) => view.allowed);
  assert.deepEqual(
    [...text.matchAll(/^(\S+) +yes +-$/gm)].map((row) => row[1]),
    allowed.map((view) => view.command),
  );
});

test('without replication stranded sets are counted for those who may see them', async () => {
  await using server = await fakeServer();
  const path = 'GET /v1/sys/replication/dr/stranded';
  server.answer(path, { status: 200, body: '{"data":{"sets":[{"id":"s1"},{"id":"s2"}]}}' });
  assert.match(await shown(server, { mode: 'disabled' }), /^Stranded Sets +2$/m);
  server.answer(path, { status: 403, body: '{"errors":["permission denied"]}' });
  assert.doesNotMatch(await shown(server, { mode: 'disabled' }), /Stranded/);
});

test('a file copy shows its bytes, and both clusters show that it is not yet verified', async () => {
  await using server = await fakeServer();
  const state = 'copied, not yet verified';
  const copying = await shown(server, { mode: 'bootstrapping', sync_bytes: 5, sync_total_bytes: 9 });
  assert.match(copying, /^Copied Bytes +5\/9$/m);
  const secondary = await shown(server, {
    mode: 'secondary',
    initial_copy: { state, verified_keys: 3, total_keys: 8 },
  });
  assert.match(secondary, /^Initial Copy +copied, not yet verified \(3\/8 keys checked\)$/m);
  const primary = await shown(server, {
    mode: 'primary',
    secondaries: [{ node_id: 'b', initial_copy: { state } }],
  });
  assert.match(primary, /^Initial Copy +b: copied, not yet verified$/m);
  assert.doesNotMatch(await shown(server, { mode: 'secondary' }), /Initial Copy|Copied Bytes/);
});

test('a secondary without a primary is told what to do', async () => {
  await using server = await fakeServer();
  const secondary = { mode: 'secondary', state: 'idle' };
  for (const role of ['idle', 'replaced'])
    assert.match(await shown(server, { ...secondary, role }), /^What To Do +connect it .*dr follow/m);
  assert.doesNotMatch(await shown(server, { ...secondary, role: 'secondary' }), /What To Do/);
});

test('a primary says whether it is protected, and a DR secondary who serves, what fails and what a promotion costs', async () => {
  await using server = await fakeServer();
  const protection = { protected: false, reason: 'No secondary is connected.' };
  const last = { time: '2026-01-01T00:00:00Z', planned: false, known_lost_records: null };
  const primary = await shown(server, {
    mode: 'primary',
    cluster_name: 'site-a',
    serving: { this_cluster: true },
    protection,
    last_promotion: last,
  });
  assert.match(primary, /^Cluster +site-a$/m);
  assert.match(primary, /^Serves Now +this cluster$/m);
  assert.match(primary, /^Protected +NO: No secondary is connected\.$/m);
  assert.match(
    primary,
    /^Last Promotion +2026-01-01 00:00:00 UTC, data loss unknown until the former primary is back$/m,
  );
  const check = { name: 'disk', subject: '', state: 'warn', reason: 'Little room.', remedy: 'Make room.' };
  const standby = await shown(server, {
    mode: 'secondary',
    serving: { this_cluster: false, cluster_name: 'site-a', api_address: 'https://a:8200' },
    if_promoted: { summary: 'It stops.' },
    verdict: { checks: [check, { ...check, name: 'clock', state: 'go' }] },
    commands: [{ command: 'promote', allowed: false, forcible: true, reason: 'replaced' }],
  });
  assert.match(standby, /^Serves Now +site-a at https:\/\/a:8200$/m);
  assert.match(standby, /^If Promoted +It stops\.$/m);
  assert.match(standby, /^Checks +1 of 2 need attention, see below$/m);
  assert.match(standby, /^disk +- +warn +Little room\. Make room\.$/m);
  assert.doesNotMatch(standby, /^clock /m);
  assert.match(standby, /^promote +with force +replaced$/m);
});

test('a new primary never says that nothing was lost before the old one is back, and then where the writes are', async () => {
  await using server = await fakeServer();
  const promotedWith = (facts: Readonly<Record<string, unknown>>, secondaries: readonly unknown[] = []) =>
    shown(server, { mode: 'primary', last_promotion: { time: 'T', planned: false, ...facts }, secondaries });
  assert.match(
    await promotedWith({ known_lost_records: 0, stranded_records: null }),
    /^Last Promotion +T, data loss unknown until the former primary is back$/m,
  );
  assert.match(
    await promotedWith({ known_lost_records: 2 }),
    /former primary is back, at least 2 WAL entries$/m,
  );
  const row = { node_id: 'site-a', api_address: 'https://a:8200', stranded_records: 3 };
  const back = await promotedWith({ known_lost_records: 0, stranded_records: 3 }, [row]);
  assert.match(
    back,
    /^Last Promotion +T, the former primary is back and has stranded writes \(3 WAL entries\)$/m,
  );
  assert.match(
    back,
    /^Stranded Writes +3 WAL entries kept on site-a at https:\/\/a:8200: run "operator dr put-back" here/m,
  );
  const dropped = await promotedWith({ stranded_records: 3, stranded_records_kept: 0 });
  assert.match(dropped, /its stranded writes \(3 WAL entries\) have since been dropped$/m);
  const none = await promotedWith({ known_lost_records: 0, stranded_records: 0 });
  assert.match(none, /no data loss: the former primary is back/);
  assert.match(
    await shown(server, { mode: 'secondary', stranded_sets: 1 }),
    /^Stranded Sets +1, with lost writes: run "operator dr put-back" on the primary/m,
  );
});

test('a long reason that refuses several commands is shown once, below them', async () => {
  await using server = await fakeServer();
  const reason = `this cluster is fenced: ${'because '.repeat(10)}`.trim();
  const alone = `another ${'reason '.repeat(10)}`.trim();
  const refuse = (command: string, why = reason) => ({ command, allowed: false, reason: why });
  const text = await shown(server, {
    mode: 'primary',
    commands: [refuse('secondary-token'), refuse('recover'), refuse('promote', alone)],
  });
  assert.match(text, /^secondary-token +no +see \(1\)$/m);
  assert.match(text, /^recover +no +see \(1\)$/m);
  assert.match(text, /low-level API operations.*recover"\srestarts\sreplication/s);
  assert.ok(text.includes(`   ${alone}\n`), text);
  assert.equal(text.split('this cluster is fenced').length, 2);
});

test('a fenced primary is shown the commands with which it comes back', async () => {
  await using server = await fakeServer();
  const text = await shown(server, { mode: 'primary', role: 'fenced', fenced: { reason: 'replaced' } });
  assert.match(text, /^What To Do +demote it, then rejoin it to the new primary with the commands below$/m);
  const steps = [
    'operator dr token',
    'primary/demote',
    'primary/secondary-token',
    'secondary/update-primary',
  ];
  const at = steps.map((step) => text.indexOf(step));
  assert.ok(
    at.every((place, i) => place > (at[i - 1] ?? 0)),
    text,
  );
});

test('a fenced copy is told how to detach, and not to rejoin', async () => {
  await using server = await fakeServer();
  const text = await shown(server, { mode: 'primary', role: 'fenced', fenced: { reason: 'r', copy: true } });
  assert.match(text, /^What To Do +To rehearse on this copy, detach it/m);
  assert.doesNotMatch(text, /dr follow|new primary/);
});

test('the rejoin command of a replaced primary names the CA that its caller needed', async () => {
  await using server = await fakeServer();
  const fenced = { mode: 'primary', role: 'fenced', fenced: { reason: 'r' } };
  assert.doesNotMatch(await shown(server, fenced), /ca_file/);
  assert.match(
    await shown(server, fenced, { VAULT_CACERT: '/etc/ca.pem' }),
    /update-primary \\\n.* token="\.\.\." \\\n +ca_file="\/etc\/ca\.pem"\n/,
  );
});
