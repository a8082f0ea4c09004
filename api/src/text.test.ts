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

test('invalid text is refused, also deep in a long text and at its very end', () => {
  const long = Buffer.from('é🔑\n'.repeat(100_000));
  for (const bytes of [
    Buffer.from('caf\u00e9', 'latin1'),
    Buffer.from([0x30, 0x82, 0x0a, 0x4f]),
    Buffer.from([0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2]),
    Buffer.from([0x1f, 0x8b, 8, 0]),
    Buffer.from([0xff, 0xfe, 0x00]),
    Buffer.from('\uFEFF\ud800a', 'utf16le'),
    Buffer.concat([long, Buffer.from('\xe9 and more', 'latin1')]),
    long.subarray(0, -2),
  ]) {
    assert.throws(() => decodeText(bytes), NotText);
    assert.throws(() => [...decodeTextChunks(bytes)], NotText);
  }
});

test('chunks may end inside a character, and only the first loses a byte-order mark', () => {
  const text = 'é\uFEFF🔑a\uFEFF漢';
  for (const bytes of [Buffer.from(`\uFEFF${text}`), utf16be(`\uFEFF${text}`)])
    for (let size = 1; size < 8; size++) assert.equal([...decodeTextChunks(bytes, size)].join(''), text);
});

test('zero bytes are kept: UTF-16 without a byte-order mark is not guessed', () => {
  for (const text of ['\0a\0b\0', 'a\0', 'a\0b\0c\0d\0']) assert.equal(decodeText(Buffer.from(text)), text);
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
