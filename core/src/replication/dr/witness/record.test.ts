import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type RenewalStatus,
  renewalStatusOf,
  type WitnessRecord,
  withClaim,
  withoutClaim,
} from './record.ts';
import { defaultSettings } from './settings.ts';

const epoch = (counter: number, id: string) => ({
  counter,
  id,
  clusterId: id,
  fromIndex: 0,
  fromHash: '',
  time: 0,
});
const RECORD: WitnessRecord = {
  setId: 's',
  id: 'r',
  epoch: epoch(1, 'a'),
  holder: 'a',
  secondaries: ['b'],
  term: 4,
  settings: defaultSettings(),
  claims: [],
  nonce: 'n',
};

test('a primary renews over its own history and its own claim, and over nothing else', () => {
  const primary = { clusterId: 'b', epochs: [epoch(1, 'a'), epoch(3, 'b')], term: 4, headIndex: 7 };
  const forked = { ...RECORD, epoch: epoch(2, 'c') };
  const contested = withClaim(withClaim(RECORD, 'c', '1'), 'b', '2');
  const cases: readonly (readonly [WitnessRecord, RenewalStatus])[] = [
    [RECORD, 'renewable'],
    [{ ...RECORD, term: 5 }, 'renewable'],
    [{ ...RECORD, holder: 'b', epoch: epoch(3, 'b'), term: 5 }, 'deposed'],
    [{ ...RECORD, epoch: epoch(3, 'c') }, 'superseded'],
    [withClaim({ ...RECORD, epoch: epoch(4, 'c') }, 'b', '1'), 'superseded'],
    [{ ...RECORD, required: 8 }, 'renewable'],
    [{ ...RECORD, holder: 'b', epoch: epoch(3, 'b'), required: 7 }, 'renewable'],
    [{ ...RECORD, holder: 'b', epoch: epoch(3, 'b'), required: 8 }, 'rolledBack'],
    [forked, 'forked'],
    [withClaim(forked, 'b', '1'), 'renewable'],
    [contested, 'renewable'],
    [withoutClaim(contested, 'b'), 'claimed'],
  ];
  for (const [record, standing] of cases)
    assert.equal(renewalStatusOf(record, primary), standing, JSON.stringify(record));
});
