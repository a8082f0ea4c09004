import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { concat, text, utf8 } from '../../base/bytes.ts';
import { runSync } from '../../base/pace.ts';
import { testEnv } from '../../base/testing/env.ts';
import { decompress } from './compression.ts';
import { messageOf, TIME, timeOf } from './protobuf.ts';
import { unsnappy } from './snappy.ts';
import { Unconvertible } from './storage.ts';
import { SNAPPY_SAMPLE } from './testing/snappy-sample.ts';

const env = testEnv();

test('gzip and Snappy are unpacked up to a limit, and JSON passes', async () => {
  const bucket = Buffer.from(await decompress(env, concat(utf8('S'), SNAPPY_SAMPLE)));
  assert.ok(bucket.includes('ab'.repeat(100)));
  const twice = concat(SNAPPY_SAMPLE, SNAPPY_SAMPLE);
  assert.deepEqual(runSync(unsnappy(twice, 2 * bucket.length)), concat(bucket, bucket));
  assert.equal(runSync(unsnappy(twice, 2 * bucket.length - 1)), undefined);
  for (const stored of [concat(utf8('G'), gzipSync('{}')), utf8('{}')])
    assert.equal(text(await decompress(env, stored)), '{}');
  assert.equal(await env.libraries.gunzip(gzipSync('a'.repeat(101)), 100), undefined);
});

test('damaged compression, LZW and LZ4 are refused', async () => {
  const snappy = concat(utf8('S'), SNAPPY_SAMPLE);
  for (const stored of [snappy.with(-1, 0), snappy.subarray(0, -1), ...['Gx', 'Lx', '4x'].map(utf8)])
    await assert.rejects(decompress(env, stored), Unconvertible);
});

test('a protobuf field that is unknown and set, or of another type, is refused', () => {
  const time = (hex: string) => timeOf(messageOf(TIME, Buffer.from(hex, 'hex')));
  assert.equal(time('080118002200'), 1000);
  assert.equal(time('08ffffffffffffffffff01'), -1000);
  assert.equal(time('088092b8c398feffffff01'), undefined);
  assert.throws(() => time('08011801'), /stored field number 3/);
  for (const hex of ['0a00', '0880', '0000', '1d00'])
    assert.throws(() => time(hex), /not the expected protobuf/);
});
