import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Charge, OWNED_GROUPS_MAX, RateCounts } from './rate-counts.ts';

const charge = (rate: number, more: Partial<Charge> = {}): Charge => ({
  ...{ key: 'a', labels: {}, group: '192.0.2.1', groupsMax: 100 },
  ...{ rate, intervalMs: 1000, blockMs: 0, ...more },
});

function counting() {
  let now = 5000;
  const counts = new RateCounts({ monotonic: () => now });
  const pass = (ms: number) => {
    now += ms;
  };
  return { counts, pass, allows: (...charges: Charge[]) => counts.take(charges).refused === undefined };
}

test('a client may send its limit of requests in each interval, whatever others do', () => {
  const { allows, pass } = counting();
  const asked = () => allows(charge(2));
  assert.deepEqual([asked(), asked(), asked()], [true, true, false]);
  assert.equal(allows(charge(2, { group: '192.0.2.2' })), true);
  pass(999);
  assert.equal(asked(), false);
  pass(1);
  assert.deepEqual([asked(), asked(), asked()], [true, true, false]);
});

test('a client over its limit can be blocked for longer', () => {
  const { counts, allows, pass } = counting();
  const one = charge(1, { blockMs: 60_000 });
  assert.deepEqual(
    [allows(one), allows(one), counts.take([one]).headers],
    [true, false, { 'retry-after': '60' }],
  );
  pass(59_999);
  assert.equal(allows(one), false);
  pass(1);
  assert.equal(allows(one), true);
});

test('an unchanged limit keeps its counts when other limits change', () => {
  const { counts, allows } = counting();
  const [a, b] = [charge(1), charge(1, { key: 'b' })];
  assert.deepEqual([allows(a), allows(b)], [true, true]);
  counts.forget('b');
  assert.deepEqual([allows(a), allows(b)], [false, true]);
});

test('headers say how many requests are left under the tightest limit', () => {
  const { counts, pass } = counting();
  const all = [charge(50, { key: 'b' }), charge(16.7, { intervalMs: 10_000 }), charge(90, { key: 'c' })];
  counts.take(all);
  pass(3000);
  assert.deepEqual(counts.take(all).headers, {
    'x-ratelimit-limit': '17',
    'x-ratelimit-remaining': '15',
    'x-ratelimit-reset': '7',
  });
});

test('memory is bounded for any number of clients', () => {
  const { allows } = counting();
  const from = (group: string) => allows(charge(1, { group }));
  assert.deepEqual([from('first'), from('second')], [true, true]);
  for (let n = 0; n < 99; n++) from(String(n));
  assert.deepEqual([from('second'), from('first')], [false, true]);
});

test('a client that waits for Retry-After is served, under every limit that it has used up', () => {
  const slow = charge(1, { key: 'b', intervalMs: 10_000 });
  for (const [charges, wait] of [
    [[charge(1)], 1],
    [[charge(1, { blockMs: 2500 })], 3],
    [[charge(1), slow], 10],
    [[{ ...slow, rate: 2 }, charge(1)], 10],
    [[{ ...slow, rate: 3 }, charge(1)], 1],
  ] as const) {
    const { counts, allows, pass } = counting();
    counts.take(charges);
    pass(300);
    const { headers } = counts.take(charges);
    assert.equal(headers['retry-after'], String(wait));
    assert.notEqual(headers['x-ratelimit-reset'], '0');
    pass(wait * 1000);
    assert.ok(allows(...charges));
  }
});

test("a tenant's quotas together remember only its share of clients, and another's still count theirs", () => {
  const { counts, allows } = counting();
  const of = (namespace: string, key: string, group: number) =>
    charge(1, { key, labels: { namespace }, group: `${group}`, groupsMax: 10_000 });
  for (let i = 0; i < OWNED_GROUPS_MAX / 2; i++) allows(of('shop', `q${i % 100}`, i));
  const remembers = (namespace: string, key: string) => {
    for (const group of [1, 2]) allows(of(namespace, key, group));
    return !allows(of(namespace, key, 1));
  };
  assert.deepEqual([remembers('shop', 'new'), remembers('bank', 'other')], [false, true]);
  counts.forget('q0');
  assert.equal(remembers('shop', 'newer'), true);
});
