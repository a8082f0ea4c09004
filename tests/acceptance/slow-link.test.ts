/** A link that carries less than the primary writes. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../tools/cluster/eventually.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { World } from '../chaos/world.ts';
import { operationToken, put } from './site.ts';

const BYTES_PER_SECOND = 100_000;

test('the doctor says that replication cannot keep up, and the connection stays', async (t) => {
  const world = new World(1);
  t.after(() => world.end());
  const { a, b } = await world.pair();
  const token = await operationToken(b.site);
  const doctor = async () =>
    (await b.site.must('POST', 'sys/replication/dr/doctor', { dr_operation_token: token }, { token: '' }))
      .data;
  const idle = await eventually(doctor, ({ links }) => links?.[0].write_bytes_per_second !== null);
  assert.partialDeepStrictEqual(idle.links, [{ state: 'go', throughput_bytes_per_second: null }]);

  a.links.both({ bytesPerSecond: BYTES_PER_SECOND, delayMs: 50 });
  const stop = world.beside(async () => {
    await put(a.site, 'large', 'x'.repeat(5 * BYTES_PER_SECOND));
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
