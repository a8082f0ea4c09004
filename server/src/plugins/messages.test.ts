import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decode } from '@holdfast/api/protobuf';
import type { Log } from '@holdfast/core/base/env';
import { parseJsonExact } from '@holdfast/core/base/json';
import { runSync, UNPACED } from '@holdfast/core/base/pace';
import type { PluginHost } from '@holdfast/core/base/plugins';
import { encode } from '../libraries/protobuf.ts';
import { callbacksOf } from './callbacks.ts';
import { Output } from './output.ts';
import { memoryHost } from './testing/host.ts';
import { BACKEND, readReply, writeRequest } from './wire/logical.ts';
import { readStruct, STRUCT, writeStruct } from './wire/struct.ts';
import { msOf, nanosOf, readMessage, TEXTS } from './wire/values.ts';

const { reply } = BACKEND.handle;
const received = (response: object) =>
  runSync(readReply(readMessage(reply, encode(reply, { response })))).response;

async function storage(host: PluginHost | undefined, method: string, request = ''): Promise<Buffer> {
  const callback = callbacksOf(host, '2.0.1', () => UNPACED)[`/pb.Storage/${method}`];
  assert.ok(callback);
  return await callback(Buffer.from(request, 'latin1'));
}

test('durations keep all 64 bits, and a short one does not become unlimited', () => {
  const auth = {
    lease: { ttlMs: 9_223_372_036_853, maxTtlMs: -1, issuedAt: 1001 },
    tokenType: 'batch',
  } as const;
  const sent = runSync(writeRequest({ operation: 'renew', path: '', auth }));
  assert.equal(sent.auth?.lease?.ttl, 9_223_372_036_853_000_000n);
  assert.partialDeepStrictEqual(received({ auth: sent.auth })?.auth, auth);
  assert.equal(msOf(1n), 1);
  assert.ok(nanosOf(Number.POSITIVE_INFINITY) < 2n ** 63n);
});

test('a struct keeps zeros and large integers', () => {
  const sent = writeStruct(
    Object(parseJsonExact('{"a":[0,false,"",null,{},[],-1.50],"b":9007199254740993}')),
  );
  assert.deepEqual(readStruct(readMessage(STRUCT, encode(STRUCT, sent))), {
    a: [0, false, '', null, {}, [], -1.5],
    b: '9007199254740993',
  });
});

test('a response that is malformed, too deep or too wide is refused', () => {
  for (const json of ['[]', '1.0', '{', '{"a":'.repeat(200)])
    assert.throws(() => received({ data: Buffer.from(json) }), { kind: 'unknown' });
  for (const auth of [{ tokenType: 9 }, { numUses: -1n }])
    assert.throws(() => received({ auth }), { kind: 'unknown' });
  assert.throws(() => received({ warnings: Array(20_001).fill('') }), /too many fields/);
  const deep = writeStruct(JSON.parse(`${'{"a":'.repeat(100)}1${'}'.repeat(100)}`));
  assert.throws(() => readMessage(STRUCT, encode(STRUCT, deep)), /too deep/);
});

test("OpenBao's SDK gets pages and no transactions", async () => {
  const keys = Array.from({ length: 5000 }, (_, n) => String(1000 + n));
  const host = memoryHost(new Map(keys.map((key) => [key, Buffer.alloc(0)])));
  const page = async (request: string) => decode(TEXTS, await storage(host, 'ListPage', request)).texts;
  assert.deepEqual(await page('\x12\x041000\x18\x02'), ['1001', '1002']);
  assert.deepEqual(await page(`\x18${'\xff'.repeat(9)}\x01`), keys);
  assert.equal((await storage(undefined, 'IsTransactional')).length, 0);
});

test('a failed write never looks like success', async () => {
  const host = memoryHost();
  host.storage.put = () => Promise.reject(new Error());
  assert.ok(decode(TEXTS, await storage(host, 'Put', '\n\0')).texts[0]);
  assert.deepEqual(decode(TEXTS, await storage(undefined, 'Delete')).texts, ['the plugin is not mounted']);
});

test('output is logged by level, and a flood is dropped and slowed', () => {
  const lines: unknown[][] = [];
  const log: Log = { write: (...line) => void lines.push(line), named: () => log };
  let now = 0;
  const writer = new Output(log, { now: () => now, monotonic: () => now }).writer();
  const write = (text: string) => writer(Buffer.from(text));
  write('{"@level":"warn","@message":"a","@module":"core","n":1}\npla');
  write('in\n2026/01/01 10:00:00 [ERR] b\n');
  assert.deepEqual(lines.splice(0), [
    ['warn', 'a', { n: '1' }],
    ['debug', 'plain', {}],
    ['error', '2026/01/01 10:00:00 [ERR] b', {}],
  ]);
  assert.equal(write('a\n'.repeat(5_000_000)), 1000);
  assert.ok(lines.splice(0).length < 400);
  now = 1000;
  assert.equal(write('panic: c\n'), 0);
  assert.deepEqual(lines, [['error', 'panic: c', {}]]);
});
