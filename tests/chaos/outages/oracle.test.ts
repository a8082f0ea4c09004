import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Request } from '../witness/judge.ts';
import {
  type Expectation,
  expectationOf,
  explanationIn,
  type Facts,
  type Injected,
  mayFailOver,
} from './oracle.ts';
import { A, B, KINDS, planOf } from './plan.ts';

/** Three seconds apart. `a` stands for all nodes of that site. */
function faultsOf(text: string): readonly Injected[] {
  return text.split(', ').map((step, at) => {
    const [name, prefix = ''] = step.split(' ');
    const kind = KINDS.find((one) => one === name) ?? assert.fail(step);
    const nodes = [...A, ...B].filter((node) => node.startsWith(prefix));
    return { kind, nodes, fromMs: 3000 * at, toMs: 3000 * at + 50 };
  });
}

function stored(kind: Request['kind'], sentMs: number): Request {
  return {
    kind,
    subject: '',
    site: 'a',
    sentMs,
    answeredMs: sentMs + 1,
    outcome: 'acknowledged',
    answer: '',
  };
}

const OUTAGES: readonly (readonly [faults: string, Expectation['kind'], when?: string, Partial<Facts>?])[] = [
  ['crash a0, hang a1, power-loss a2', 'service'],
  ['disk-full a, hang b0', 'service'],
  ['audit-full a0, witness-down', 'service'],
  ['power-loss b, witness-link a0', 'service'],
  ['power-loss a, reboot b', 'service'],
  ['key-service b, disk-error a', 'service'],
  ['key-service a0, reboot a0, crash a1, crash b', 'service'],
  ['witness-down, audit-full b', 'service'],
  ['link a, crash a', 'service'],
  ['witness-link a, link a', 'service', 'with keys', { hasKeys: true }],
  ['crash b1, crash a', 'service', 'with keys', { hasKeys: true }],
  ['reboot a, crash b', 'service'],
  ['reboot a, crash b', 'nobody', 'after a claim', { isClaimed: true }],
  ['link a, crash a', 'service', 'after a claim', { hasKeys: true, isClaimed: true }],
  ['link a, crash a', 'undecided', 'if a key may have waited', { hasKeys: true }],
  [
    'link a, crash a',
    'undecided',
    'with a key from before',
    { hasKeys: true, requestsToA: [stored('key', 10)] },
  ],
  ['link a, crash a', 'nobody', 'if B lacks a key', { hasKeys: true, requestsToA: [stored('key', 100)] }],
  [
    'link b, crash a',
    'nobody',
    'beyond max_loss',
    { maxLossMs: 2000, requestsToA: [stored('write', 100), stored('write', 2200)] },
  ],
  ['link a, crash a0, crash a1', 'undecided'],
  ['witness-down, disk-full b', 'undecided'],
  ['crash a, reboot b, key-service b', 'undecided'],
  ['crash a, key-service b, reboot b', 'nobody'],
  ['witness-down, link b', 'nobody'],
  ['witness-down, crash a0, disk-full a1', 'nobody'],
  ['audit-full a, audit-full b', 'nobody'],
  ['crash a, witness-link b0, audit-full b1, crash b2', 'nobody'],
];

for (const [text, kind, when = '', more] of OUTAGES) {
  test(`${text}: ${kind} ${when}`.trim(), () => {
    const facts = {
      faults: faultsOf(text),
      hasKeys: false,
      maxLossMs: 8000,
      requestsToA: [],
      isClaimed: false,
    };
    assert.equal(expectationOf({ ...facts, ...more }).kind, kind);
  });
}

test('a primary that needs only step-downs and one election must not be replaced', () => {
  for (const text of [
    'link a, reboot b',
    'witness-down, crash a1, crash b1',
    'key-service a, witness-link a',
    'audit-full a0',
    'audit-full a0, audit-full a1, witness-link a',
    'hang a0, link a',
    'witness-link a0, link a',
    'disk-full a0, crash a0, audit-full a2',
    'reboot a1, crash a1',
  ])
    assert.equal(mayFailOver(faultsOf(text)), false, text);
  for (const text of [
    'audit-full a',
    'reboot a',
    'reboot a0, hang a0',
    'crash a0, audit-full a1, audit-full a2',
    'crash a0, witness-link a1, link b',
    'crash a1, disk-full a2',
    'witness-link a, link a0',
    'witness-link a0, link a, hang a0',
  ])
    assert.equal(mayFailOver(faultsOf(text)), true, text);
});

test('an explanation has the cause and the command in one message', () => {
  const parts = ['the primary has disarmed', 'run "holdfast operator dr failover"'];
  assert.equal(explanationIn(parts, 'B may lack writes'), undefined);
  assert.ok(explanationIn([parts.join()], 'B may lack writes'));
  assert.equal(explanationIn([parts.join()], 'no working node gets the write lease'), undefined);
  assert.ok(explanationIn(['no quorum'], 'no site has a working node'));
});

test('a seed fixes two to four faults, and consecutive seeds cover every kind', () => {
  const plans = KINDS.map((_, at) => planOf(7 + at, KINDS));
  assert.deepEqual(plans[0], planOf(7, KINDS));
  assert.ok(plans.every(({ faults }) => faults.length >= 2 && faults.length <= 4));
  assert.deepEqual(new Set(plans.flatMap(({ faults }) => faults.map(({ kind }) => kind))), new Set(KINDS));
});
