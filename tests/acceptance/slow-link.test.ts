/** A link that carries less than the primary writes. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { activatePerformance, PERFORMANCE } from '../../tools/cluster/builder.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { World } from '../chaos/world.ts';

const BYTES_PER_SECOND = 100_000;

test('the doctor says that replication cannot keep up, and the connection stays', async (t) => {
  const world = new World(1);
  t.after(() => world.end());
  const { a, b } = await world.pair();
  const token = await b.site.operationToken();
  const doctor = async () => (await b.site.operate('sys/replication/dr/doctor', token)).data;
  const idle = await eventually(doctor, ({ links }) => links?.[0].write_bytes_per_second !== null);
  assert.partialDeepStrictEqual(idle.links, [{ state: 'go', throughput_bytes_per_second: null }]);

  a.links.both({ bytesPerSecond: BYTES_PER_SECOND, delayMs: 50 });
  const stop = world.inBackground(async () => {
    await a.site.put('large', 'x'.repeat(5 * BYTES_PER_SECOND));
    await sleep(1000);
  });
  const busy = await eventually(doctor, ({ links }) => links?.[0].state === 'warn');
  assert.match(
    busy.links[0].reason,
    /Replication carries \d+ kB\/s, and the primary writes .* It cannot keep up/,
  );
  assert.ok(busy.links[0].round_trip_ms >= 100);
  const { stdout } = await b.site.cli(['operator', 'dr', 'doctor', `-dr-token=${token}`], { token: '' });
  assert.match(stdout, /Links\nPeer +State +Finding\n.*\n\S+ +warn +The round trip takes/);
  await stop();
  assert.doesNotMatch(readFileSync(b.site.node.logFile, 'utf8'), /sent nothing|read nothing/);
  a.links.heal();
  await settled(a.site, b.site);
});

test('on a performance link too, heartbeats pass a large secret, and the doctor reports the throughput', async (t) => {
  const world = new World(1);
  t.after(() => world.end());
  const [a, b] = await Promise.all([world.addSite('a'), world.addSite('b')]);
  const login = { password: 'correct horse' };
  await a.site.mountSecrets();
  await a.site.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await a.site.putPolicy('admin', 'path "*" { capabilities = ["create", "read", "update", "sudo"] }');
  await a.site.must('POST', 'auth/userpass/users/admin', { ...login, policies: 'admin' });
  await activatePerformance(a.site, b.site, 'b');
  const { json } = await eventually(
    () => b.site.tryLogin('auth/userpass/login/admin', login),
    ({ status }) => status === 200,
  );
  const admin = { token: json.auth.client_token };

  a.links.both({ bytesPerSecond: BYTES_PER_SECOND, delayMs: 50 });
  const stop = world.inBackground(async () => {
    await a.site.put('large', 'x'.repeat(9 * BYTES_PER_SECOND));
    await sleep(2000);
  });
  const doctor = async () => (await b.site.must('POST', `${PERFORMANCE}/doctor`, {}, admin)).data;
  await eventually(doctor, ({ links }) => /It cannot keep up/.test(links?.[0].reason));
  const { stdout } = await b.site.cli(['operator', 'performance', 'doctor'], admin);
  assert.match(
    stdout,
    /Links\nPeer +State +Finding\n.*\n\S+ +warn +The round trip takes .* It cannot keep up/,
  );
  await stop();
  a.links.heal();
  await a.site.put('last', 'one');
  await eventually(
    () => b.site.call('GET', 'secret/data/last', undefined, admin),
    ({ status }) => status === 200,
  );
  assert.doesNotMatch(readFileSync(b.site.node.logFile, 'utf8'), /sent nothing|read nothing/);
});
