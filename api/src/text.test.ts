import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeText, decodeTextChunks, NotText, pastedText, withoutBom } from './text.ts';

function utf16be(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16();
}

test('text is the same however an editor saved it', () => {
  for (const text of ['{"a": "é 漢 🔑"}\r\n', 'path "secret/*" {}\n', 'ui = true', '', 'pw']) {
    for (const [how, bytes] of [
      ['UTF-8', Buffer.from(text)],
      ['UTF-8 with a mark', Buffer.from(`\uFEFF${text}`)],
      ['UTF-16 little endian', Buffer.from(`\uFEFF${text}`, 'utf16le')],
      ['UTF-16 big endian', utf16be(`\uFEFF${text}`)],
    ] as const) {
      assert.equal(decodeText(bytes), text, `${how}: ${text}`);
    }
  }
});

test('UTF-16 without a byte-order mark is detected by its zero bytes', () => {
  assert.equal(decodeText(Buffer.from('hunter2\r\n', 'utf16le')), 'hunter2\r\n');
  assert.equal(decodeText(utf16be('hunter2')), 'hunter2');
  for (const json of ['{"a": "ü"}', '{\r\n  "name": "漢 🔑"\r\n}\r\n']) {
    assert.equal(decodeText(Buffer.from(json, 'utf16le')), json);
    assert.equal(decodeText(utf16be(json)), json);
  }
});

test('invalid text is refused at its first invalid byte', () => {
  for (const [bytes, line, column] of [
    [Buffer.from('caf\u00e9', 'latin1'), 1, 4],
    [Buffer.from('a\nb\r\n\u00fc', 'latin1'), 3, 1],
    [Buffer.from([0x30, 0x82, 0x0a, 0x4f]), 1, 2],
    [Buffer.from([0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2]), 1, 1],
    [Buffer.from([0x89, 0x50, 0x4e, 0x47]), 1, 1],
    [Buffer.from([0x1f, 0x8b, 8, 0]), 1, 2],
    [Buffer.from([0xff, 0xfe, 0x00]), 1, 1],
  ] as const) {
    assert.throws(
      () => decodeText(bytes),
      (error) => error instanceof NotText && error.line === line && error.column === column,
      bytes.toString('hex'),
    );
  }
});

test('an invalid byte deep in a long text is reported with its absolute position', () => {
  for (const [before, line, column] of [
    ['é🔑\n'.repeat(100_000), 100_001, 1],
    [`a\n${'é'.repeat(200_000)}`, 2, 200_001],
    [`${'x'.repeat(200_000)}\nab`, 2, 3],
  ] as const) {
    const bytes = Buffer.concat([Buffer.from(before), Buffer.from('\xe9 and more', 'latin1')]);
    assert.throws(() => [...decodeTextChunks(bytes)], { name: 'NotText', line, column });
  }
});

test('zero bytes that are not UTF-16 are kept', () => {
  for (const text of ['\0a\0b\0', 'a\0', '\u0001\0\u0002\0', 'a\0b\0cd']) {
    assert.equal(decodeText(Buffer.from(text)), text);
  }
});

test('a byte-order mark is stripped from decoded text once', () => {
  assert.equal(withoutBom('\uFEFFa'), 'a');
  assert.equal(withoutBom('a\uFEFF'), 'a\uFEFF');
});

test('pasted input is stripped of line ends, spaces and quotes', () => {
  for (const token of ['hvs.CAESIJ', 'my own token', 'eyJhbGciOi.eyJhZGRy.AAAA', 'QXJ0aHVy+/8=', 's.a"b']) {
    for (const pasted of [
      token,
      `${token}\n`,
      `${token}\r\n`,
      ` \t${token} `,
      `"${token}"`,
      `'${token}'\n`,
      `  "${token}",\n`,
      `\u201c${token}\u201d`,
      `\uFEFF${token}`,
      `${token.slice(0, 4)}\r\n  ${token.slice(4)}\n`,
    ]) {
      assert.equal(pastedText(pasted), token, JSON.stringify(pasted));
    }
  }
  assert.equal(pastedText('eyJhbGciOi. eyJhZGRy. AAAA'), 'eyJhbGciOi.eyJhZGRy.AAAA');
  for (const text of ['', '"', '""', ' \n', ',', '",']) assert.ok(pastedText(text).length <= 1, text);
});
