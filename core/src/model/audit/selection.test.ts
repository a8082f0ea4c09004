import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../base/bytes.ts';
import { type CompileRegex, parseExpression } from '../../base/expression.ts';
import { Fault } from '../../base/refusal.ts';
import { testEnv } from '../../base/testing/env.ts';
import { TEST_MOUNT } from '../../requests/kernel/testing/call.ts';
import { putJson } from '../../storage/barrier/json-entry.ts';
import { mapStore } from '../../storage/engine/testing/map-store.ts';
import { testRequest } from '../logical/testing/request.ts';
import type { AuditRecord } from './broker.ts';
import { createAuditBroker } from './devices.ts';
import { addAuditEntry } from './table.ts';
import { testDevice, testEntry } from './testing/device.ts';

const regex: CompileRegex = (source) => {
  const pattern = new RegExp(source);
  return (value) => pattern.test(value);
};

function record(type: string): AuditRecord {
  return {
    caller: undefined,
    mount: { ...TEST_MOUNT, table: 'mounts', type, path: `${type}/`, options: { version: '2' } },
    envelope: { data: { out: 'o' } },
    request: testRequest({ operation: 'update', path: `${type}/a`, body: { in: 'i', list: ['a', 'b'] } }),
  };
}

function world() {
  const env = testEnv();
  const store = mapStore();
  const lines: Record<string, string[]> = {};
  const broken = new Set<string>();
  const broker = createAuditBroker({
    env,
    store,
    openLocalRecord: undefined,
    loadRegex: async () => regex,
    openDevice: async (_, { file_path: name = '' }) =>
      testDevice(async (line) => {
        if (broken.has(name)) throw new Fault('the disk is full');
        lines[name] = [...(lines[name] ?? []), line];
      }),
  });
  const entryOf = (path: string, options: Record<string, string>) =>
    testEntry(env, path, { ...options, file_path: path });
  async function enable(path: string, options: Record<string, string>) {
    const entry = entryOf(path, options);
    if (broker.isStopped) await broker.start();
    await broker.prepare(entry);
    await store.transact((tx) => addAuditEntry(tx, entry));
    broker.changed(['shared/core/audit']);
    return entry;
  }
  const paths = (name: string) => (lines[name] ?? []).map((line) => JSON.parse(line).request.path);
  const stored = async () =>
    text((await store.read((tx) => tx.get('shared/core/audit'))) ?? new Uint8Array());
  return { env, store, broker, lines, broken, entryOf, enable, paths, stored };
}

test('expressions mean what the documentation of Vault says', () => {
  const document = { a: 'x\ty', n: 10, list: ['p', 'q'], map: { k: '', 'a/b': true }, word: 'not' };
  const holds = (source: string) => parseExpression(source, { option: 'filter', regex })(document);
  const truths = [
    'a=="x\\ty"',
    'a != `x\\ty`',
    'n == 10 and "/n" == "10"',
    '"/map/a~1b" == true',
    'map.k is empty and map/k is empty and gone is empty and map is not empty',
    'p in list and k in map and "y" in a and z not in list and length not in list',
    'list contains q and gone not contains q',
    'a matches `^x\\s` and gone not matches ".*"',
    'gone != ""',
    'n == 1 and not n == 2 or n == 10',
    'not (n == 1 or n == 2)',
    'word == "not"',
  ];
  for (const source of truths)
    assert.deepEqual([holds(source), holds(`not (${source})`)], [true, false], source);
  assert.equal(holds('n == 1 and (n == 2 or n == 10)'), false);
  for (const source of [
    '',
    'a',
    'a ==',
    'a = b',
    '(a == b',
    'a == b c',
    '"a" == b',
    'a < 1',
    'a matches "("',
    'a == "b',
  ])
    assert.throws(() => holds(source), { status: 400, message: /^invalid filter: / }, source);
});

test('a device gets the lines of its filter, and the fallback device the others, also after a start', async () => {
  const { broker, enable, paths } = world();
  await enable('kv', { filter: 'mount_type == "kv-v2" and mount_point == "kv" and namespace == ""' });
  await broker.request(record('pki'));
  await enable('rest', { fallback: 'true' });
  await broker.start();
  for (const type of ['kv', 'ssh']) await broker.request(record(type));
  assert.deepEqual([paths('kv'), paths('rest')], [['kv/a'], ['sys/audit/test', 'ssh/a']]);
});

test('a request fails when the devices that want its line fail', async () => {
  const { broker, enable, broken } = world();
  await enable('kv', { filter: 'mount_type == kv' });
  await enable('ssh', { filter: 'path matches "^ssh/"' });
  broken.add('kv');
  await assert.rejects(broker.request(record('kv')), { status: 500 });
  await broker.request(record('ssh'));
});

test('excluded fields leave the lines of one device, and each condition sees the whole line', async () => {
  const { broker, enable, lines } = world();
  const exclude = [
    { fields: ['/request/mount_type', '/request/data/list/0', '/no/such'] },
    { condition: '"/request/mount_type" == transit', fields: ['/request/data', '/response/data'] },
  ];
  await enable('less', { exclude: JSON.stringify(exclude), log_raw: 'true', skip_test: 'true' });
  await enable('all', { log_raw: 'true', skip_test: 'true' });
  for (const type of ['transit', 'kv']) await broker.response(record(type));
  const parts = (name: string) =>
    lines[name]
      ?.map((line) => JSON.parse(line))
      .map(({ request, response }) => [request.mount_type, request.data, response.data]);
  assert.deepEqual(parts('less'), [
    [undefined, undefined, undefined],
    [undefined, { in: 'i', list: [null, 'b'] }, { out: 'o' }],
  ]);
  assert.deepEqual(parts('all')?.[0], ['transit', { in: 'i', list: ['a', 'b'] }, { out: 'o' }]);
});

test('options that cannot be obeyed are refused', async () => {
  const { enable } = world();
  await enable('first', { fallback: 'true' });
  const rows: [Record<string, string>, RegExp][] = [
    [{ fallback: 'true' }, /first\/ is already the fallback device/],
    [{ fallback: 'true', filter: 'path == a' }, /cannot have a filter/],
    [{ fallback: 'perhaps' }, /true or false/],
    [{ filter: 'mount == kv' }, /unknown selector mount/],
    [{ exclude: '/request/data' }, /JSON list/],
    [{ exclude: '[{"fields":["request"]}]' }, /not a JSON pointer/],
    [{ exclude: '[{"fields":["/a"],"conditon":""}]' }, /unknown key/],
    [{ exclude: '[null]' }, /needs a list/],
  ];
  for (const [options, message] of rows) await assert.rejects(enable('x', options), { status: 400, message });
});

test('of the options that 0.1.0 stored, valid ones are obeyed, and invalid ones leave every line in', async () => {
  const { env, store, broker, entryOf, paths } = world();
  const old = Object.entries({ valid: 'mount_type == kv', invalid: 'kv only' }).map(([path, filter]) => {
    const { format: _, ...row } = entryOf(path, { filter });
    return row;
  });
  await store.transact(async (tx) => putJson(tx, 'shared/core/audit', old));
  await broker.start();
  for (const type of ['kv', 'ssh']) await broker.request(record(type));
  assert.deepEqual([paths('valid'), paths('invalid')], [['kv/a'], ['kv/a', 'ssh/a']]);
  assert.ok(env.log.lines.some(({ level, message }) => level === 'error' && /invalid options/.test(message)));
});
