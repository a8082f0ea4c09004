import assert from 'node:assert/strict';
import { test } from 'node:test';
import { syntaxErrorPosition } from './json-position.ts';

test('the first invalid character is found', () => {
  for (const [json, place] of [
    ['{"a": secret}', 'line 1, column 7'],
    ["{'a': 1}", 'line 1, column 2'],
    ['{"a": 1,\n "b" 2}', 'line 2, column 6'],
    ['{"a": 1,}', 'line 1, column 9'],
    ['{"a": [1, 2}', 'line 1, column 12'],
    ['{"a": "x\ny"}', 'line 1, column 9'],
    [`{"a": "${'x'.repeat(100)}`, undefined],
    ['{"a": 1} b', 'line 1, column 10'],
    ['{"a": 01}', 'line 1, column 8'],
    ['{"a" "b"}', 'line 1, column 6'],
    ['{1: 2}', 'line 1, column 2'],
    ['[,]', 'line 1, column 2'],
    ['{\u00a0"a": 1}', 'line 1, column 2 (invisible character U+00A0)'],
    ['a: b', 'line 1, column 1'],
    ['{"a": 1', undefined],
    ['{"a": [', undefined],
    ['', undefined],
    [' \n', undefined],
  ] as const) {
    assert.equal(syntaxErrorPosition(json), place, json);
  }
});

test('valid JSON has its error position at the end', () => {
  for (const json of ['{"a": [1, {"b": null}, "\\u00e9"], "c": {}}', '[]', ' -1.5e3 ', 'true']) {
    assert.equal(syntaxErrorPosition(json), undefined, json);
  }
});
