import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CipherTask } from '../base/ciphers.ts';
import { exactNumber } from '../base/json.ts';
import { atOnce, UNPACED } from '../base/pace.ts';
import { testEnv } from '../base/testing/env.ts';
import { auditHmac, auditHmacFor, hashedJson } from './hmac.ts';

const SALT = 'salt';

test('long texts are hashed beforehand, beside the main thread, and all have the hash of the device', async () => {
  const { crypto } = testEnv();
  const hmac = auditHmac(crypto, SALT);
  const ahead: number[] = [];
  const run = (tasks: readonly CipherTask[]) => {
    ahead.push(...tasks.map(({ message }) => message.length));
    return crypto.ciphers.run(tasks);
  };
  const watched = { ...crypto, ciphers: { ...crypto.ciphers, run } };
  const document = { a: 'x'.repeat(1_000_000), b: [{ c: 'y'.repeat(100_000), d: 'short' }], e: 'short' };
  const made = await auditHmacFor(watched, SALT, hmac, [document, undefined], UNPACED);
  assert.deepEqual(
    ahead.sort((a, b) => a - b),
    [100_000, 1_000_000],
  );
  for (const text of [document.a, 'short', 'another']) assert.equal(made(text), hmac(text));
});

test('others get a turn while thousands of values are hashed, whether they are names, members or larger texts', () => {
  const hmac = (text: string) => `${text.length}`;
  const rules = { hmac, clear: [], shown: [], numbers: () => true };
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
    hmac: (text: string) => `#${text.length}`,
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
  assert.equal(atOnce(hashedJson(document, rules)), JSON.stringify(expected));
  const many = atOnce(hashedJson({ keys: Array(1500).fill('ab') }, rules));
  assert.deepEqual(JSON.parse(many), { keys: Array(1500).fill('#2') });
});
