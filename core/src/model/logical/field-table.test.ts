import assert from 'node:assert/strict';
import { test } from 'node:test';
import { computed, defaultsOf, givenFields, rowsOf, shownFields, withGiven } from './field-table.ts';

const field = rowsOf({
  ttl: { type: 'duration', default: '1h', description: '' },
  names: { type: 'list', description: '' },
  strict: { type: 'bool', description: '' },
  password: { type: 'string', sensitive: true, description: '' },
  id: { type: 'string', description: '' },
});

const TABLE = {
  ttlMs: field('ttl', {}),
  id: computed<string>(),
  rules: {
    names: field('names', { default: null, parse: (names) => names.toSorted() }),
    isStrict: field('strict', { optional: true }),
  },
  password: field('password', {}),
};

test('an entry is stored in the order of its rows, without an optional field that was never given', () => {
  const entry = { ...withGiven(TABLE, undefined, { fields: { password: 'p' } }), id: 'one' };
  assert.equal(JSON.stringify(entry), '{"ttlMs":3600000,"id":"one","rules":{"names":null},"password":"p"}');
});

test('a write changes only the given fields, and never a computed one', () => {
  const before = { ...defaultsOf(TABLE), ttlMs: 5000, id: 'one' };
  const fields = { ttl: 3_600_000, names: ['b', 'a'], strict: false, id: 'other' };
  const after = withGiven(TABLE, before, { fields, given: new Set(['names', 'strict', 'id']) });
  assert.deepEqual(after, { ...before, rules: { names: ['a', 'b'], isStrict: false } });
});

test('a write gives the default to a field that the stored entry lacks', () => {
  const { ttlMs } = withGiven(TABLE, { password: 'p' }, { fields: {} });
  assert.equal(ttlMs, 3_600_000);
});

test('the given fields exclude those that only have a default', () => {
  const request = { fields: { ttl: 3_600_000, password: 'p' }, given: new Set(['password']) };
  assert.deepEqual(givenFields({ ttlMs: TABLE.ttlMs, password: TABLE.password }, request), { password: 'p' });
});

test('a read shows API names and seconds, and no sensitive or computed field', () => {
  const entry = { ...defaultsOf(TABLE), id: 'one', password: 'p' };
  assert.deepEqual(shownFields(TABLE, entry), { ttl: 3600, names: null });
});
