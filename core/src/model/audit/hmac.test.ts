import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exactNumber } from '../../base/json.ts';
import { runSync } from '../../base/pace.ts';
import { testEnv } from '../../base/testing/env.ts';
import { auditHmac, hashedJson, hashingOf } from './hmac.ts';

const SALT = 'salt';
const EVERY_VALUE = { clear: [], shown: [], numbers: () => true, lengthMax: 1024 * 1024 };

const { longHmac } = hashingOf(testEnv().crypto, SALT);

test('a long text is hashed in steps, and has the same hash as at once', () => {
  const hmac = auditHmac(testEnv().crypto, SALT);
  // One step ends inside a surrogate pair, and another after a lone surrogate.
  for (const value of [`x${'😀'.repeat(500_000)}`, '\ud800😀'.repeat(350_000)]) {
    const work = hashedJson({ value }, { ...EVERY_VALUE, hashing: { hmac, longHmac } });
    let turns = 0;
    let step = work.next();
    for (; !step.done; step = work.next()) turns += 1;
    assert.equal(step.value, JSON.stringify({ value: hmac(value) }));
    assert.ok(turns >= 10, `${turns}`);
  }
});

test('hashing thousands of values yields to other requests, whether they are names, fields or long strings', () => {
  const hmac = (text: string) => `${text.length}`;
  const rules = { ...EVERY_VALUE, hashing: { hmac, longHmac } };
  const count = 20_000;
  const names = Array.from({ length: count }, (_, n) => `key-${n}`);
  for (const [document, turnsMin] of [
    [{ keys: names }, count / 500],
    [Object.fromEntries(names.map((name, n) => [name, n])), count / 500],
    [{ batch: names.map((name) => ({ name })) }, (2 * count) / 500],
    [{ texts: Array.from({ length: 100 }, () => 'x'.repeat(50_000)) }, 15],
  ] as const) {
    const work = hashedJson(document, rules);
    let turns = 0;
    while (!work.next().done) turns += 1;
    assert.ok(turns >= turnsMin, `${turns}`);
  }
});

test('a hashed document keeps its shape, its odd names, and the values that the rules leave in clear', () => {
  const rules = {
    ...EVERY_VALUE,
    hashing: { hmac: (text: string) => `#${text.length}`, longHmac },
    clear: ['open'],
    shown: ['time'],
    numbers: (member: string) => member === 'own',
  };
  const document = {
    absent: undefined,
    own: { pin: 1234, exact: exactNumber(10n ** 20n), open: ['a"\n', [7], { inner: 'abc' }], time: 'ab' },
    counts: [1, undefined, null, true, [], {}, ''],
    '"\\\n\ud800ü': 'x',
    time: 'noon',
  };
  const expected = {
    own: { pin: '#4', exact: '#21', open: ['a"\n', [7], { inner: '#3' }], time: '#2' },
    counts: [1, null, null, true, [], {}, '#0'],
    '"\\\n\ud800ü': '#1',
    time: 'noon',
  };
  assert.equal(runSync(hashedJson(document, rules)), JSON.stringify(expected));
  const many = runSync(hashedJson({ keys: Array(1500).fill('ab') }, rules));
  assert.deepEqual(JSON.parse(many), { keys: Array(1500).fill('#2') });
});
