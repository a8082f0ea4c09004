import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Charge, Charges, FREE_BYTES, REQUEST_STEPS_MAX } from './charge.ts';
import type { Owner } from './shares.ts';

const MIB = 1024 * 1024;

function budgets() {
  const time = { now: 0 };
  const charges = new Charges({ monotonic: () => time.now }, 100 * MIB);
  const open = (owner?: Owner): Charge => {
    const charge = new Charge(charges, '127.0.0.1');
    charge.hold();
    if (owner !== undefined) charge.identify(owner);
    return charge;
  };
  return { time, memory: charges.memory, open };
}

test('a tenant gets half of the memory, and small requests need none', () => {
  const { open } = budgets();
  for (const principal of ['a', 'b']) open(['shop/', principal]).add(22 * MIB);
  assert.throws(() => open(['shop/', 'c']).add(8 * MIB), { status: 503, resource: 'request_bodies' });
  open(['shop/', 'c']).add(FREE_BYTES);
  open(['payroll/', 'a']).add(20 * MIB);
});

test('a request over the bound gets 413 on an idle node, and a refusal is repeated', () => {
  const charge = budgets().open(['app']);
  charge.confirm();
  assert.throws(() => charge.add(31 * MIB), { status: 413 });
  assert.throws(() => charge.confirm(), { status: 413 });
});

test('memory moves from the anonymous callers to the owner, and a part counts once', () => {
  const { open, memory } = budgets();
  const charge = open();
  for (const bytes of [MIB, 2 * MIB, MIB]) charge.raise('reads', FREE_BYTES + bytes);
  assert.equal(memory.held(['anonymous']), 2 * MIB);
  charge.identify(['app']);
  assert.deepEqual([memory.held(['anonymous']), memory.held(['app'])], [0, 2 * MIB]);
});

test('a request that may have had an effect is charged beyond its share', () => {
  const { open, memory } = budgets();
  const charge = open(['app']);
  charge.commit();
  charge.add(FREE_BYTES + 60 * MIB);
  assert.equal(memory.held(), 60 * MIB);
  assert.throws(() => open(['app']).add(MIB), { status: 503 });
});

test('the last release returns everything, and later work counts nothing', () => {
  const { open, memory } = budgets();
  const charge = open(['app']);
  charge.hold();
  charge.add(10 * MIB);
  charge.settle(FREE_BYTES + MIB);
  charge.release();
  assert.equal(memory.held(), MIB);
  charge.release();
  charge.add(40 * MIB);
  assert.equal(memory.held(), 0);
});

test('steps have a bound for one request, and a share of each second for a tenant', () => {
  const { open, time } = budgets();
  assert.throws(() => open(['app']).spend(REQUEST_STEPS_MAX + 1), { status: 413 });
  const flood = () => {
    for (let n = 0; n < 100; n++) open(['app']).spend(REQUEST_STEPS_MAX);
  };
  assert.throws(flood, { status: 429, resource: 'steps' });
  open(['app']).spend(100);
  open(['other']).spend(REQUEST_STEPS_MAX / 2);
  time.now += 1000;
  open(['app']).spend(REQUEST_STEPS_MAX);
});
