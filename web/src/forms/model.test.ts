import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declare } from '@holdfast/api';
import { cleanInput, formFields, initialInput, validateInput, valuesToSend } from './model.ts';

const endpoint = declare({
  backend: 'sys',
  path: 'example/{name}',
  synopsis: '',
  description: '',
  fields: {
    name: { type: 'string', in: 'path', description: '' },
    title: { type: 'string', description: '', required: true },
    count: { type: 'int', description: '', default: 0 },
    ttl: { type: 'duration', description: '', default: '30m' },
    policies: { type: 'list', description: '' },
    meta: { type: 'kvpairs', description: '' },
    data: { type: 'map', description: '' },
    force: { type: 'bool', description: '', default: false },
    renewable: { type: 'bool', description: '', default: true },
    password: { type: 'string', description: '', sensitive: true },
    token: { type: 'string', description: '', sensitive: true },
    old: { type: 'string', description: '', deprecated: true },
  },
  operations: {},
});
const fields = formFields(endpoint);
const initial = initialInput(fields);
const send = (typed: Record<string, string | boolean>) =>
  valuesToSend(fields, { ...initial, ...typed }, initial);

test('deprecated fields and those of the path are not shown; named ones are, in that order', () => {
  const names = fields.map((entry) => entry.name);
  assert.equal(names.includes('old') || names.includes('name'), false);
  assert.deepEqual(
    formFields(endpoint, ['token', 'title']).map((entry) => entry.name),
    ['token', 'title'],
  );
  assert.throws(() => formFields(endpoint, ['nothing']), /no field nothing/);
});

test('untouched fields are not sent, except defaults that the form shows', () => {
  assert.deepEqual(send({}), { ttl: '30m', renewable: true });
});

test('text input is converted to the declared type', () => {
  assert.deepEqual(
    send({
      title: ' kept as typed ',
      count: ' 12 ',
      policies: 'a, b\nc\n',
      meta: 'team=red\nnote=a=b',
      data: '{"x": [1]}',
      force: true,
      renewable: false,
    }),
    {
      title: ' kept as typed ',
      count: 12,
      ttl: '30m',
      policies: ['a', 'b', 'c'],
      meta: { team: 'red', note: 'a=b' },
      data: { x: [1] },
      force: true,
      renewable: false,
    },
  );
});

test('a pasted token loses its blanks, a password keeps them', () => {
  assert.equal(cleanInput('token', ' "hvs.\nx"\n'), 'hvs.x');
  assert.equal(cleanInput('password', ' two words '), ' two words ');
  const sent = send({ password: ' two words ' });
  assert.equal(sent['password'], ' two words ');
});

test('what had a value and was emptied is sent as empty', () => {
  const given = initialInput(fields, { policies: ['a'], title: 'x', meta: { k: 'v' }, ttl: 90 });
  assert.deepEqual([given['policies'], given['meta'], given['ttl']], ['a', 'k=v', '90s']);
  const values = valuesToSend(fields, { ...given, policies: '', title: '' }, given);
  assert.deepEqual(values['policies'], []);
  assert.equal(values['title'], '');
});

test('durations are shown in the largest unit that leaves no remainder', () => {
  for (const [seconds, shown] of [
    [90, '90s'],
    [120, '2m'],
    [3_600, '1h'],
    [2_764_800, '768h'],
    [0, '0'],
  ] as const) {
    assert.equal(initialInput(fields, { ttl: seconds })['ttl'], shown);
  }
});

test('a validation error is shown at its field', () => {
  const wrong = validateInput(
    fields,
    { ...initial, count: '1.5', ttl: 'soon', meta: 'nothing', data: '[1]' },
    ['token'],
  );
  assert.deepEqual(Object.keys(wrong).sort(), ['count', 'data', 'meta', 'title', 'token', 'ttl']);
  const right = { ...initial, title: 't', count: '-3', ttl: '1h30m', meta: 'a=', data: '{}', token: 'x' };
  assert.deepEqual(validateInput(fields, right, ['token']), {});
});

test('keys and certificates in a list keep their lines', () => {
  const pem = (letters: string) => `-----BEGIN PUBLIC KEY-----\n${letters}\n-----END PUBLIC KEY-----`;
  const { policies } = send({ policies: `${pem('A,A')}\n\n${pem('B')}\n` });
  assert.deepEqual(policies, [pem('A,A'), pem('B')]);
});

test('a field of any kind holds JSON, and nothing while it is empty', () => {
  const any = formFields(
    declare({
      backend: 'sys',
      path: 'example',
      synopsis: '',
      description: '',
      fields: { pairs: { type: 'any', description: '' } },
      operations: {},
    }),
  );
  const given = initialInput(any, { pairs: [{ url: 'a' }] });
  assert.deepEqual(JSON.parse(String(given['pairs'])), [{ url: 'a' }]);
  assert.deepEqual(valuesToSend(any, { pairs: '[1]' }, given), { pairs: [1] });
  assert.deepEqual(initialInput(any, { pairs: [] }), { pairs: '' });
  assert.deepEqual(Object.keys(validateInput(any, { pairs: '[1' })), ['pairs']);
});

test('stored pairs that do not fit into lines are sent back unchanged', () => {
  for (const meta of [{ a: 'b\nc=d' }, { a: 'b ' }, { 'a=b': 'c' }, { a: 'b\rc' }]) {
    const stored = initialInput(fields, { title: 'x', meta });
    assert.deepEqual(validateInput(fields, stored), {});
    assert.deepEqual(valuesToSend(fields, stored, stored)['meta'], meta);
  }
  assert.match(validateInput(fields, { meta: '{"a": "b=c"' })['meta'] ?? '', /JSON object/);
});
