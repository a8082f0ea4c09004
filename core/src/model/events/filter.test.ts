import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseEventFilter } from './filter.ts';

const parse = (source: string) =>
  parseEventFilter(source, async () => (pattern) => (text) => new RegExp(pattern).test(text));

test('a filter selects events by the five fields of Vault', async () => {
  const fields = {
    event_type: 'kv-v2/data-write',
    operation: 'data-write',
    source_plugin_mount: 'secret/',
    data_path: 'secret/data/app',
    namespace: '',
  };
  for (const [source, expected] of [
    ['', true],
    ['data_path == secret/data/app and operation != write', true],
    ['source_plugin_mount == secret/ and namespace is not empty', false],
    ['event_type matches `^kv-v[12]{1}/`', true],
    ['data_path matches `[a-f]{8}(-[a-f]{4}){3}-[a-f]{12}`', false],
    ['not (app in data_path)', false],
  ] as const)
    assert.equal((await parse(source)).matches(fields), expected, source);
});

test('a filter names data paths only when no other path can match', async () => {
  for (const [source, expected] of [
    ['data_path == a', ['a']],
    ['operation == x and ("/data_path" == "a" or data_path == `b` or data_path == a)', ['a', 'b']],
    ['data_path == a or operation == x', undefined],
    ['data_path != a', undefined],
    ['not (data_path == a)', undefined],
    ['data_path contains a', undefined],
  ] as const)
    assert.deepEqual((await parse(source)).dataPaths, expected, source);
});

test('a filter may list hundreds of secrets', async () => {
  const paths = Array.from({ length: 512 }, (_, n) => `secret/data/payments/service-${n}`);
  const below = (folder: string) =>
    parse(paths.map((path) => `data_path == "${folder}${path}"`).join(' or '));
  assert.deepEqual((await below('')).dataPaths, paths);
  assert.equal((await below('a/')).dataPaths, undefined);
});

test('a malformed or costly filter is refused', async () => {
  for (const [source, message] of [
    ['path == a', /unknown selector path/],
    ['data_path ==', /expected a selector or a value/],
    ['('.repeat(4000), /at most 32 deep/],
    [`data_path == ${'a'.repeat(33_000)}`, /at most 32768 characters/],
    ['not '.repeat(8000), /at most 32 deep/],
    [Array(513).fill('data_path == a').join(' or '), /at most 512 comparisons/],
    ['data_path matches `(abcdefgh){1,1000}`', /too large/],
    [`data_path matches \`${'\\pL'.repeat(100)}\``, /too large/],
    ['data_path matches `(?i)[B-\\x{1e942}]`', /cannot be combined/],
    ['data_path matches `(?si:[B-\u{1e942}])`', /cannot be combined/],
    [Array(5).fill('data_path matches `.{1000}`').join(' or '), /too large/],
  ] as const)
    await assert.rejects(parse(source), { status: 400, message });
});
