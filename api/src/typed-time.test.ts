import assert from 'node:assert/strict';
import { test } from 'node:test';
import { typedTime } from './typed-time.ts';

const NOW = Date.parse('2026-03-01T22:30:00.400Z');

test('a time without a date is its latest occurrence, in any zone', () => {
  for (const [text, time, lacksZone] of [
    ['3:12', '2026-03-01T03:12:00Z', true],
    ['23:12:08', '2026-02-28T23:12:08Z', true],
    [' 03:12:08.250 UTC ', '2026-03-01T03:12:08.250Z', false],
    ['03:12+09:00', '2026-03-01T18:12:00Z', false],
    ['23:00 -0800', '2026-03-01T07:00:00Z', false],
    ['2026-02-03 03:12', '2026-02-03T03:12:00Z', true],
    ['2026-03-02T03:12:08Z', '2026-03-02T03:12:08Z', false],
    ['10 min ago', '2026-03-01T22:20:00Z', false],
    ['10 minutes ago', '2026-03-01T22:20:00Z', false],
    ['"2 Hours  ago"', '2026-03-01T20:30:00Z', false],
    ['an hour and 1 second ago', '2026-03-01T21:29:59Z', false],
    ['1 week, 2 days ago', '2026-02-20T22:30:00Z', false],
    ['1d2h30s', '2026-02-28T20:29:30Z', false],
  ] as const)
    assert.deepEqual(typedTime(text, NOW), { time: Date.parse(time), lacksZone }, text);
});

test('an ambiguous or impossible time is not guessed', () => {
  for (const text of [
    '',
    'ago',
    '312',
    '25:00',
    '3:12pm',
    '03:12 CET',
    '2026-03-01',
    '2026-02-30 03:12',
    '5ms',
    '1 month ago',
    '10 ago',
    'in 10 minutes',
  ])
    assert.equal(typedTime(text, NOW), undefined, text);
});
