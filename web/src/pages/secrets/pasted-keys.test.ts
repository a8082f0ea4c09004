import assert from 'node:assert/strict';
import { test } from 'node:test';
import { holdsKeys, parsePasted } from './pasted-keys.ts';

test('a .env file gives the same strings with any line ending, and with a BOM', () => {
  const lines = [
    '# db',
    'export PIN=007',
    '',
    '  URL = a://b?c=d',
    'EMPTY=',
    'Q=" a # b " # why',
    "S='$x\\n'",
    'PIN=007',
    '__proto__=true',
  ];
  const document = {
    PIN: '007',
    URL: 'a://b?c=d',
    EMPTY: '',
    Q: ' a # b ',
    S: '$x\\n',
    ['__proto__']: 'true',
  };
  for (const end of ['\n', '\r\n', '\r'])
    for (const text of [lines.join(end), `\ufeff${lines.join(end)}${end}`])
      assert.deepEqual(parsePasted(text), { document, remarks: [] });
});

test('a quoted value keeps its lines, and JSON its types', () => {
  assert.deepEqual(parsePasted('A="x\r\n# y\nB=z\n"\nC=1').document, { A: 'x\r\n# y\nB=z\n', C: '1' });
  assert.deepEqual(parsePasted('\ufeff\r\n{"a": [1, true]}').document, { a: [1, true] });
});

test('what programs read differently is named, with the value as it was written', () => {
  for (const [written, value, literal] of [
    ['a #b', 'a', 'a #b'],
    ['a ', 'a', 'a '],
    ['"a\\nb\\""', 'a\nb"', 'a\\nb\\"'],
    ['a#b', 'a#b'],
    ['a\\nb', 'a\\nb'],
    ['"a\\\nb"', 'a\\\nb'],
    ['"a\\\r\nb"', 'a\\\r\nb'],
    ['"$HOME"', '$HOME'],
    ['“a”', '“a”'],
  ]) {
    const { document, remarks } = parsePasted(`\nK=${written}`);
    assert.deepEqual([document['K'], remarks.length, remarks[0]?.literal], [value, 1, literal]);
    assert.match(remarks[0]?.text ?? '', /^Line 2, K: /);
  }
});

test('an empty value below a hexadecimal key is not taken for base64', () => {
  assert.doesNotThrow(() => parsePasted(`secret=${'a1'.repeat(32)}\nurl=`));
});

test('a .env changes no type in silence', () => {
  const { document, remarks } = parsePasted('PORT=5432\nTLS=true\nPOOL=9\nNEW=1', {
    PORT: 5432,
    TLS: true,
    POOL: 8,
  });
  assert.deepEqual(document, { PORT: 5432, TLS: true, POOL: '9', NEW: '1' });
  assert.deepEqual(
    remarks.map(({ key }) => key),
    ['POOL'],
  );
  assert.deepEqual(parsePasted('{"PORT": "5432"}', { PORT: 5432 }).document, { PORT: '5432' });
});

test('what has no safe reading is refused at its line, without the value', () => {
  for (const [text, message] of [
    ['A="x\r\ny"\r\nA=hunter2', /Lines 1 and 3 give A different/],
    ['A=1\nhunter2', /Line 2 is not KEY=value/],
    ['A: hunter2=', /Line 1 is not KEY=value/],
    ['A="hunter2', /line 1 is not closed/],
    ['A="hunter2\nB="x"', /line 1 continues/],
    ['A="C:\\new\\hunter2"', /backslashes on line 1/],
    [`A=${'k'.repeat(64)}\nhunter2=`, /Line 2 seems to continue/],
    ['// hunter2\n{"a": 1}', /line 1. JSON has no comments/],
    ['```env\nA=1\nhunter2\n```', /Line 3 is not/],
    ['# hunter2', /no keys/],
  ] as const)
    assert.throws(
      () => parsePasted(text),
      (error) => message.test(String(error)) && !String(error).includes('hunter2'),
    );
});

test('an empty key after a long value is a key', () => {
  assert.equal(parsePasted(`A=${'k'.repeat(64)}\nPIN=`).document['PIN'], '');
});

test('a pasted name stays a key', () => {
  assert.deepEqual(['name', 'name\n', '{id}', 'A=b', '{"a":1}', '# x\nA=b'].map(holdsKeys), [
    false,
    false,
    false,
    true,
    true,
    true,
  ]);
});

test('a no-break space from a web page is kept, and named', () => {
  for (const text of ['K=a\u00a0b', '{"K": "a\u00a0b"}']) {
    const { document, remarks } = parsePasted(text);
    assert.equal(document['K'], 'a\u00a0b');
    assert.match(remarks[0]?.text ?? '', /^K: an invisible character/);
  }
});

test('a Markdown fence around the text is left out', () => {
  for (const text of ['```json\r\n{"A": "1"}\r\n```\r\n', '```\nA=1\n```'])
    assert.deepEqual(parsePasted(text).document, { A: '1' });
});
