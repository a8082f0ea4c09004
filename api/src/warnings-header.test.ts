import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatWarnings, parseWarnings } from './warnings-header.ts';

test('any text passes through the header as printable ASCII', () => {
  const warnings = ['a, "b"', 'line\r\nSet-Cookie: x', 'Zürich 🔑 \u007f \ud800'];
  assert.match(formatWarnings(warnings), /^[ -~]+$/);
  assert.deepEqual(parseWarnings(formatWarnings(warnings)), warnings);
});

test('long or many warnings are truncated, and the last one says so', () => {
  for (const warnings of [['ü'.repeat(100_000)], Array.from({ length: 5000 }, () => 'üü')]) {
    const header = formatWarnings(warnings);
    assert.ok(header.length <= 2048);
    assert.match(parseWarnings(header).join('|'), /^üü.*\|The warnings are truncated/);
  }
});

test('a damaged header is shown as it is', () => {
  assert.deepEqual([null, '["cut', '7'].map(parseWarnings), [[], ['["cut'], ['7']]);
});
