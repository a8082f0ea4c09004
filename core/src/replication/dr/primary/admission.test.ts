import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ABILITIES } from '../../link/program.ts';
import { EMPTY_HELLO } from '../../testing/frames.ts';
import type { KnownSecondary } from '../known-secondaries.ts';
import { NO_HEAD } from '../protocol/greeting.ts';
import type { Hello } from '../protocol/handshake.ts';
import { type AdmissionFacts, decideAdmission } from './admission.ts';

const E1 = { counter: 1, id: 'e1', clusterId: 'A', fromIndex: 1, fromHash: NO_HEAD.hash, time: 0 };
const E2 = { counter: 2, id: 'e2', clusterId: 'B', fromIndex: 5, fromHash: NO_HEAD.hash, time: 0 };
const head = { ...NO_HEAD, index: 10 };
const ROW: KnownSecondary = { id: 'b', pin: 'p', created: 0, expires: 1000, usedBy: undefined };
const HELLO: Hello = {
  ...EMPTY_HELLO,
  software: '0.6.0',
  setId: 'set',
  clusterId: 'B',
  secondaryId: 'b',
  epochs: [E1],
  head,
};
const OLDER = { abilities: { ...ABILITIES, features: ['namespaces'] } };
const FACTS: AdmissionFacts = {
  setId: 'set',
  clusterId: 'A',
  history: { epochs: [E1], head },
  mineAtTheirHead: undefined,
  fenced: false,
  row: ROW,
  former: false,
  copy: false,
  proven: true,
  elsewhere: false,
  features: [],
  now: 500,
};

test('each reason to refuse a secondary has its code, and nothing else is refused', () => {
  const rows: [string, Partial<Hello>, Partial<AdmissionFacts>, string][] = [
    ['a known secondary in time', {}, {}, 'welcome'],
    ['one that used its token long ago', {}, { row: { ...ROW, usedBy: 'B' }, now: 99_999 }, 'welcome'],
    ['a certificate that nobody holds', {}, { row: undefined }, 'revoked'],
    ['the certificate of another id', { secondaryId: 'c' }, {}, 'identity'],
    ['another set', { setId: 'other' }, {}, 'set'],
    ['a token that was not used in time', {}, { now: 1001 }, 'expired'],
    ['a token that another cluster used', {}, { row: { ...ROW, usedBy: 'C' } }, 'used'],
    ['a release with every feature in use', {}, { features: ABILITIES.features }, 'welcome'],
    ['a release without a feature in use', {}, { features: ['of-tomorrow'] }, 'version'],
    ['a release before 0.5.0', OLDER, {}, 'version'],
    ['its promotion', { ...OLDER, epochs: [E1, E2], purpose: 'announce' }, {}, 'threat'],
    ['anybody while fenced', {}, { fenced: true }, 'fenced'],
    ['a second process of one secondary', {}, { elsewhere: true }, 'busy'],
    ['news of another writer', { epochs: [E1, E2], clusterId: 'C' }, {}, 'threat'],
    ['invented news', { epochs: [E1, E2], clusterId: 'C' }, { proven: false }, 'unproven'],
    ['an invented promotion', { epochs: [E1, E2], purpose: 'announce' }, { proven: false }, 'unproven'],
    ['an invented head', { head: { ...head, index: 11 } }, { proven: false }, 'unproven'],
    ['a secondary without news or proof', {}, { proven: false }, 'welcome'],
    ['one that proves itself again', {}, { row: { ...ROW, proves: true } }, 'welcome'],
    ['its certificate without the keys', {}, { row: { ...ROW, proves: true }, proven: false }, 'unproven'],
    ['a secondary of an earlier epoch', {}, { former: true }, 'revoked'],
    ['its news of another writer', { epochs: [E1, E2], clusterId: 'C' }, { former: true }, 'threat'],
    ['a promoted cluster', { epochs: [E1, E2], purpose: 'announce' }, {}, 'threat'],
    [
      'a copy with records that its original lacks',
      { purpose: 'announce', head: { ...head, index: 11 } },
      { copy: true },
      'welcome',
    ],
    ['a copy that began to serve', { epochs: [E1, E2], purpose: 'announce' }, { copy: true }, 'threat'],
    [
      'a would-be secondary, whatever its old data says',
      { epochs: [E1, E2], purpose: 'bootstrap', clusterId: 'C' },
      {},
      'welcome',
    ],
  ];
  for (const [who, hello, facts, expected] of rows) {
    const admission = decideAdmission({ ...HELLO, ...hello }, { ...FACTS, ...facts });
    assert.equal(admission.kind === 'refuse' ? admission.code : admission.kind, expected, who);
  }
});

test('an unknown client learns nothing about the state of the primary', () => {
  const unknown = { ...FACTS, row: undefined };
  for (const facts of [unknown, { ...unknown, fenced: true }, { ...unknown, setId: 'x' }]) {
    assert.deepEqual(decideAdmission(HELLO, facts), decideAdmission(HELLO, unknown));
  }
});
