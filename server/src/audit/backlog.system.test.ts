import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { Congested } from '@holdfast/core/model/audit/device';
import { BACKLOG_LENGTH_MAX } from './backlog.ts';
import { streamDevice } from './streams.ts';

test('long lines for a slow collector are refused before ordinary ones, and fit again once it reads', async () => {
  const reading = Promise.withResolvers<void>();
  const stream = new Writable({
    decodeStrings: false,
    write: (_text, _encoding, done) => void reading.promise.then(() => done()),
  });
  const device = streamDevice(stream, 'collector', 600_000);
  const long = 'x'.repeat(BACKLOG_LENGTH_MAX / 128);
  const waiting = Array.from({ length: 64 }, () => device.write(long));
  await assert.rejects(device.write(long), Congested);
  waiting.push(device.write('ordinary'));
  reading.resolve();
  await Promise.all(waiting);
  await device.write(long);
});
