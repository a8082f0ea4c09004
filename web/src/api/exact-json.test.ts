import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jsonText, parseJson, sameJson } from './exact-json.ts';

test('the line of the first fault is found', () => {
  for (const [text, line] of [
    ['', 1],
    ['{\n  "a": hunter2\n}', 2],
    ['{\n  "a": "b"', 2],
    ['{\n  "a": "b",\n}\n', 3],
    ['{\n  "a": "b"\n  "c": 1\n}', 3],
    ['{"a": 01}', 1],
    ['{"a": 1.}', 1],
    ['{"a": truex}', 1],
    ['{}\n{}', 2],
    ['{"a": "line\nbreak"}', 1],
    ['[1, 2', 1],
    [`{"a": '1'}`, 1],
  ] as const) {
    assert.throws(() => JSON.parse(text), text);
    assert.throws(
      () => parseJson(text),
      { lines: [line], message: new RegExp(`check line ${line}\\.`) },
      text,
    );
  }
});

test('what the browser takes as JSON is read and written alike', () => {
  for (const text of [
    ' {} ',
    '{"a":[1,-2.5,true,false,null,"\\u00e9\\n\\""],"b":{"c":{}}}',
    '"x"',
    '0',
    '{"__proto__": []}',
  ]) {
    assert.deepEqual(parseJson(text), JSON.parse(text));
    assert.equal(jsonText(parseJson(text)), JSON.stringify(JSON.parse(text), null, 2));
  }
});

test('numbers keep their spelling at any depth', () => {
  const text = '{"a":[12345678901234567890,1.0,1e3,1E+3,-0,1e400,0.10000000000000000001,{"digits":"1.0"}]}';
  assert.equal(JSON.stringify(parseJson(jsonText(parseJson(text)))), text);
  for (const [a, b] of [
    ['1.0', '1'],
    ['1.0', '{"digits":"1.0"}'],
    ['9007199254740993', '9007199254740992'],
  ] as const)
    assert.equal(sameJson(parseJson(a), parseJson(b)), false);
});

test('a duplicate key is refused', () => {
  assert.throws(() => parseJson('{"a": {"b": 1,\r\n"\\u0062": 2}}'), /appears twice: check line 2/);
});

test('a value of 20 MB does not overflow the stack', () => {
  assert.equal(String(parseJson(`"${'x'.repeat(20_000_000)}"`)).length, 20_000_000);
});

test('a common fault comes with its remedy', () => {
  for (const [text, remedy] of [
    ['{"a": [1,\r\n]}', /Remove the comma/],
    ['{"a": 1 // one\n}', /no comments/],
    ['{“a”: 1}', /straight double quotes/],
    ['{"a": "C:\\dir"}', /Write a backslash/],
    ['{"a": "b\nc"}', /line break/],
    ['{\u00a0"a": 1}', /no-break space/],
    ['{"a": -Infinity}', /finite/],
    ['{"a": }', /line 1\.$/],
  ] as const)
    assert.throws(() => parseJson(text), remedy);
});
