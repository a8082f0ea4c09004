import assert from 'node:assert/strict';
import { test } from 'node:test';
import { momentOfStamp, parseMoment, stampOf } from './moment.ts';

const MOMENT = Date.UTC(2026, 2, 1, 3, 12, 8);

test('a time is parsed in the formats of logs, web pages and the date command', () => {
  for (const text of [
    '2026-03-01T03:12:08Z',
    '2026-03-01 03:12:08 UTC',
    '2026-03-01t04:12:08+01:00',
    '2026-03-01 03:12:08.000000001 +0000 UTC',
  ]) {
    assert.equal(parseMoment(text), MOMENT, text);
  }
  assert.equal(momentOfStamp(stampOf(MOMENT + 7)), MOMENT + 7);
});

test('a time without a zone, and a day that does not exist, are refused', () => {
  for (const text of ['2026-03-01T03:12:08', '2026-02-30T03:12:08Z', '2026-03-01T25:00:00Z', 'yesterday']) {
    assert.throws(() => parseMoment(text), { status: 400 }, text);
  }
});
