import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { declare } from '@holdfast/api';
import { isObject } from '@holdfast/api/values';
import { parseJsonExact } from '../../../base/json.ts';
import type { Refusal } from '../../../base/refusal.ts';
import { isRefusal } from '../../../base/testing/refusal.ts';
import { validateFields } from './fields.ts';

const endpoint = declare({
  backend: 'sys',
  path: 'x/{name}',
  synopsis: '',
  description: '',
  fields: {
    name: { type: 'string', in: 'path', description: '' },
    count: { type: 'int', description: '', default: 3 },
    on: { type: 'bool', description: '' },
    ttl: { type: 'duration', description: '', default: '30m' },
    tags: { type: 'list', description: '' },
    meta: { type: 'kvpairs', description: '' },
    doc: { type: 'map', description: '' },
    id: { type: 'string', description: '', required: true },
  },
  operations: { update: { summary: '', access: 'token' } },
});

const check = (body: Record<string, unknown>) =>
  validateFields(endpoint, 'update', { name: 'n' }, { id: 'i', ...body }, {});

/** With the usual prototype, for comparison. */
const plain = (value: unknown): unknown => (isObject(value) ? { ...value } : value);

test('values are converted as leniently as Vault does', () => {
  const rows: [Record<string, unknown>, string, unknown][] = [
    [{}, 'count', 3],
    [{ count: '5' }, 'count', 5],
    [{ on: 'true' }, 'on', true],
    [{ on: 0 }, 'on', false],
    [{}, 'ttl', 1_800_000],
    [{ ttl: '1h30m' }, 'ttl', 5_400_000],
    [{ ttl: 60 }, 'ttl', 60_000],
    [{ ttl: '60' }, 'ttl', 60_000],
    [{ tags: 'a, b' }, 'tags', ['a', 'b']],
    [{ tags: ['a', 1] }, 'tags', ['a', '1']],
    [{ tags: '' }, 'tags', []],
    [{ doc: { a: 1 } }, 'doc', { a: 1 }],
    [{}, 'name', 'n'],
    [{ count: ' 7 ' }, 'count', 7],
    [{ count: '-7' }, 'count', -7],
    [{ count: true }, 'count', 1],
    [{ count: false }, 'count', 0],
    [{ on: 2 }, 'on', true],
    [{ on: 'F' }, 'on', false],
    [{ on: '' }, 'on', false],
    [{ tags: 5 }, 'tags', ['5']],
    [{ tags: true }, 'tags', ['1']],
    [{ tags: [] }, 'tags', []],
    [{ id: 5 }, 'id', '5'],
    [{ id: false }, 'id', '0'],
    [{ id: parseJsonExact('1.0') }, 'id', '1.0'],
    [{ count: '' }, 'count', 0],
    [{ tags: [' a ', null] }, 'tags', ['a']],
    [{ tags: {} }, 'tags', []],
    [{ doc: [] }, 'doc', {}],
    [{ doc: [{ a: 1 }, null, { a: 2, b: 3 }] }, 'doc', { a: 2, b: 3 }],
    [{ on: null }, 'on', undefined],
    [{ count: null }, 'count', 3],
  ];
  for (const [body, name, expected] of rows)
    assert.deepEqual(plain(check(body).fields[name]), expected, JSON.stringify(body));
  for (const [meta, expected] of [
    [
      { a: 'b', c: 1, d: true, e: null },
      { a: 'b', c: '1', d: '1', e: '' },
    ],
    [['a=b', 'c=d=e'], { a: 'b', c: 'd=e' }],
    ['dn=cn=a,ou=b', { dn: 'cn=a,ou=b' }],
    [[{ a: 'b' }], { a: 'b' }],
    [[], {}],
    ['', {}],
  ] as const) {
    assert.deepEqual(plain(check({ meta }).fields['meta']), expected, JSON.stringify(meta));
  }
});

test('values of another type are refused and say which', () => {
  for (const body of [
    { count: 'x' },
    { count: 1.5 },
    { on: 'maybe' },
    { ttl: 'soon' },
    { tags: [{}] },
    { meta: 'x' },
    { meta: '=x' },
    { meta: '{"a": {}}' },
    { meta: { a: {} } },
    { ttl: true },
    { ttl: [] },
    { tags: { a: 1 } },
    { doc: 5 },
    { doc: parseJsonExact('1.0') },
    { doc: ['x'] },
    { doc: 'x' },
    { id: {} },
  ]) {
    assert.throws(() => check(body), isRefusal(400), JSON.stringify(body));
  }
  assert.throws(() => check({ ttl: 'soon' }), /field "ttl": time: invalid duration; write it like 90s/);
  assert.doesNotThrow(() => ['90s', '12h', '7d'].map((ttl) => check({ ttl })));
});

test('pasted values are cleaned up, and other strings are left unchanged', () => {
  const text = { type: 'string', description: '' } as const;
  const pasted = declare({ ...endpoint, fields: { token: { ...text, pasted: true }, text } });
  const body = { token: ' "hvs.abc"\n', text: ' "hvs.abc"\n' };
  assert.deepEqual(
    { ...validateFields(pasted, 'update', {}, body, {}).fields },
    { ...body, token: 'hvs.abc' },
  );
});

test('a UUID is accepted in any letter case, and a name with trailing space', () => {
  const id = '0d1f6c1e-aaaa-bbbb-cccc-0123456789ab';
  const fields = {
    id: { type: 'string', uuid: true, description: '' },
    ids: { type: 'list', uuid: true, description: '' },
    role: { type: 'string', name: true, description: '' },
    text: { type: 'string', description: '' },
  } as const;
  const open = declare({ ...endpoint, path: 'x/id/{id}', fields });
  const give = (body: Record<string, unknown>, path = {}) => ({
    ...validateFields(open, 'update', path, body, {}).fields,
  });
  assert.deepEqual(give({ id: id.toUpperCase(), ids: [id.toUpperCase(), 'My-Own'] }), {
    id,
    ids: [id, 'My-Own'],
  });
  assert.deepEqual(give({ role: 'shop ', text: 'shop ' }), { role: 'shop', text: 'shop ' });
  assert.deepEqual(
    give({}, { role: 'shop ' }),
    { role: 'shop ' },
    'policies were asked about the path as it is',
  );
});

test('a required field must be present and not empty', () => {
  assert.throws(
    () => validateFields(endpoint, 'update', { name: 'n' }, {}, {}),
    /missing required field 'id'/,
  );
  assert.throws(() => check({ id: '' }), /missing required field 'id'/);
});

test('unknown parameters are named in a warning, and the path wins over the body', () => {
  const { warnings, fields, given } = check({ zebra: 1, ant: 2, name: 'other' });
  assert.equal(fields['name'], 'n');
  assert.deepEqual(warnings, [
    'Endpoint ignored these unrecognized parameters: [ant zebra]',
    "Endpoint replaced the value of these parameters with the values captured from the endpoint's path: [name]",
  ]);
  assert.deepEqual([...given].sort(), ['id', 'name']);
});

test('a misspelled parameter gets a suggestion', () => {
  assert.deepEqual(check({ tagz: 'a' }).warnings, [
    'Endpoint ignored these unrecognized parameters: [tagz]',
    '"tagz" is an unrecognized parameter; did you mean "tags"?',
  ]);
  assert.equal(check({ tagz: 'a', tags: 'b' }).warnings.length, 1, 'that one was given already');
});

test('a private key is refused where a public one is expected, and not echoed', () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
  const fields = {
    keys: { type: 'list', public: true, description: '' },
    pairs: { type: 'any', public: true, description: '' },
  } as const;
  const open = declare({ ...endpoint, fields });
  const give = (body: Record<string, unknown>) => validateFields(open, 'update', {}, body, {});
  for (const secret of [
    privateKey,
    `${publicKey}${privateKey}`,
    privateKey.replaceAll('\n', '\\n'),
    Buffer.from(privateKey).toString('base64'),
  ]) {
    for (const body of [{ keys: [publicKey, secret] }, { pairs: [{ pem: secret }] }]) {
      assert.throws(
        () => give(body),
        (failure: Error) =>
          /contains a private key/.test(failure.message) && !failure.message.includes(secret.slice(30, 60)),
      );
    }
  }
  assert.deepEqual(give({ keys: [publicKey] }).fields['keys'], [publicKey.trim()]);
});

test('a field called __proto__ changes no prototype', () => {
  const meta = Object(check(JSON.parse('{"meta": {"__proto__": "x"}}')).fields['meta']);
  assert.equal(Object.getPrototypeOf(meta), null);
  assert.deepEqual(Object.keys(meta), ['__proto__']);
});

test('the error for a value of the wrong type names that type', () => {
  for (const [body, field, wanted, got] of [
    [{ count: [] }, 'count', 'int', 'list'],
    [{ doc: 'x' }, 'doc', 'map', 'string'],
    [{ on: {} }, 'on', 'bool', 'object'],
  ] as const) {
    assert.throws(() => check(body), {
      status: 400,
      errors: [
        `Field validation failed: error converting input for field "${field}": expected type '${wanted}', got unconvertible type '${got}'`,
      ],
    });
  }
});

test('the query is read for requests without a body, and query-only fields nowhere else', () => {
  const asked = declare({
    ...endpoint,
    fields: {
      plain: { type: 'string', description: '' },
      tags: { type: 'list', description: '' },
      version: { type: 'int', in: 'query', description: '' },
    },
  });
  const query = { plain: ['q'], tags: ['a', 'b'], version: ['2'] };
  for (const operation of ['read', 'list', 'delete'] as const) {
    const { fields } = validateFields(asked, operation, {}, {}, query);
    assert.deepEqual({ ...fields }, { plain: 'q', tags: ['a', 'b'], version: 2 }, operation);
  }
  const one = validateFields(asked, 'read', {}, {}, { tags: ['a,b'], plain: ['x', 'y'] }).fields;
  assert.deepEqual({ ...one }, { plain: 'x', tags: ['a', 'b'] });
  for (const operation of ['update', 'patch'] as const) {
    assert.deepEqual(
      { ...validateFields(asked, operation, {}, {}, query).fields },
      { version: 2 },
      operation,
    );
    const body = { plain: 'b', version: 7 };
    assert.deepEqual({ ...validateFields(asked, operation, {}, body, {}).fields }, { plain: 'b' }, operation);
  }
  const both = validateFields(asked, 'read', {}, { plain: 'b' }, query).fields;
  assert.equal(both['plain'], 'b', 'the body wins');
});

test('an inherited property does not count as given', () => {
  const inherits = declare({ ...endpoint, fields: { constructor: { type: 'any', description: '' } } });
  const { fields, given } = validateFields(inherits, 'update', {}, {}, Object.create(null));
  assert.deepEqual([Object.keys(fields), [...given]], [[], []]);
});

test('null empties a list or pairs in a write to a mount, and means nothing below sys/', () => {
  const mounted = { ...endpoint, backend: 'identity' };
  const body = { id: 'i', tags: null, meta: null, on: null };
  const { fields, given } = validateFields(mounted, 'update', { name: 'n' }, body, {});
  assert.deepEqual([fields['tags'], plain(fields['meta']), fields['on']], [[], {}, undefined]);
  assert.deepEqual([...given], ['name', 'tags', 'meta', 'id']);
  assert.equal(check(body).fields['meta'], undefined);
  const needing = {
    ...mounted,
    fields: { tags: { type: 'list', required: true, description: '' } },
  } as const;
  assert.throws(() => validateFields(needing, 'update', {}, body, {}), /missing required field 'tags'/);
});

test('an object may come as its JSON text, as from a command line', () => {
  assert.deepEqual(plain(check({ doc: ' {"a":"b"}\r\n' }).fields['doc']), { a: 'b' });
  assert.deepEqual(plain(check({ meta: '{"a":"b=c"}' }).fields['meta']), { a: 'b=c' });
  assert.deepEqual(plain(check({ doc: ['{"a":1}', '{"b":2}'] }).fields['doc']), { a: 1, b: 2 });
  assert.deepEqual(check({ tags: '{"a":1}' }).fields['tags'], ['{"a":1}']);
  assert.throws(
    () => check({ doc: '{a:hunter2}' }),
    (error: Refusal) =>
      error.status === 400 && /"doc".*JSON/.test(error.message) && !/hunter2/.test(error.message),
  );
});

test('null in a patch gives the default of a field, or its empty value', () => {
  const body = { id: 'i', count: null, ttl: null, on: null, tags: null };
  const { fields, given } = validateFields(endpoint, 'patch', { name: 'n' }, body, {});
  assert.deepEqual(plain(fields), { name: 'n', id: 'i', count: 3, ttl: 1_800_000, on: false, tags: [] });
  assert.deepEqual(given, new Set(['name', ...Object.keys(body)]));
});
