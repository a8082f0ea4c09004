import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from './bytes.ts';
import { parseJsonExact } from './json.ts';
import { jsonBytes, jsonText } from './json-text.ts';
import { runSync, type Steps } from './pace.ts';

const LARGE: Readonly<Record<string, unknown>> = {
  names: Array.from({ length: 100_000 }, (_, n) => `key-${n}`),
  text: 'é🔑"\\\n\ud800'.repeat(100_000),
  'long texts': Array.from({ length: 5 }, () => 'x'.repeat(300_000)),
  members: Object.fromEntries(Array.from({ length: 30_000 }, (_, n) => [`"${n}`, { n, none: undefined }])),
  nested: { a: [[{ b: ['y'.repeat(500_000), null, 1.5] }], undefined, true], c: undefined, d: '' },
  numbers: parseJsonExact(`[${'1.0,12345678901234567890,'.repeat(20_000)}1]`),
};

function turnsOf(work: Steps<unknown>): number {
  let turns = 0;
  while (!work.next().done) turns += 1;
  return turns;
}

test('serializing in parts gives the output of JSON.stringify', () => {
  for (const [what, value] of Object.entries({
    ...LARGE,
    all: LARGE,
    small: { a: [1, 'b', null] },
    none: [],
  })) {
    assert.ok(runSync(jsonText(value)) === JSON.stringify(value), what);
    assert.ok(text(runSync(jsonBytes(value))) === `${JSON.stringify(value)}\n`, what);
  }
});

test('serializing yields after a few thousand names, and after as much text', () => {
  assert.ok(turnsOf(jsonText(LARGE['names'])) >= 10);
  for (const [what, value] of Object.entries(LARGE)) {
    const letters = JSON.stringify(value).length;
    assert.ok(turnsOf(jsonText(value)) >= Math.floor(letters / (512 * 1024)), what);
  }
  assert.equal(turnsOf(jsonText({ keys: ['a', 'b'] })), 0);
});
