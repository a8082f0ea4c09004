import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNKNOWN_DISK } from './disk-space.ts';
import { isTooOld } from './status.ts';

test('a release before 0.5.0 is told by the fields that its messages lack', () => {
  const claim = { address: 'a:8201', generation: 0 };
  const report = { active: false, disk: UNKNOWN_DISK, hasLeader: true };
  const isOld = (message: object) => isTooOld(JSON.parse(JSON.stringify(message)));
  assert.equal(isOld({ report }), true, '0.2.0');
  assert.equal(isOld({ claim, report }), true, '0.3.0 and 0.4.0');
  assert.equal(isOld({ claim, report: { ...report, savedVoters: '0 a' } }), false);
  assert.equal(isOld({ claim, objection: { kind: 'duplicate', hasLeader: true } }), false);
});
