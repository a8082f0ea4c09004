import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import type { directLibraries } from '../libraries/direct.ts';
import { Thread } from './thread.ts';

test('a thread responds, propagates errors, refuses a flood, and restarts after it exits', async () => {
  const thread = new Thread<typeof directLibraries>('libraries', { callsMax: 1, idleMsMax: 1000 });
  const next = () => thread.call('nextCronDate', '0 3 * * *', 'Asia/Tokyo', 0);
  const started = once(process, 'worker');
  const lost = assert.rejects(next(), /the thread of libraries exited: exit code \d$/);
  await assert.rejects(next(), { status: 503 });
  await (await started)[0].terminate();
  await lost;
  assert.equal(await next(), Date.parse('1970-01-01T18:00:00Z'));
  await assert.rejects(thread.call('qrModules', 'x'.repeat(5000)), /too long/);
});

test('the calls of a thread that fails name the cause', async () => {
  const thread = new Thread<typeof directLibraries>('libraries', { callsMax: 1, idleMsMax: 1000 });
  const started = once(process, 'worker');
  const lost = thread.call('nextCronDate', '0 3 * * *', 'Asia/Tokyo', 0).catch(String);
  (await started)[0].emit('error', new Error('JS heap out of memory'));
  assert.equal(await lost, 'the thread of libraries exited: JS heap out of memory');
});
