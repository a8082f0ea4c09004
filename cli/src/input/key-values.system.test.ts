import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Failure } from '../failure.ts';
import { pretendedHost } from '../testing/pretended-host.ts';
import { keyValues } from './key-values.ts';
import { decoded } from './text-file.ts';

async function read(args: readonly string[], stdin = ''): Promise<unknown> {
  return Object.fromEntries(await keyValues(pretendedHost({ stdin }).stdin, args, 'data'));
}

async function refusal(args: readonly string[], stdin = ''): Promise<string> {
  try {
    await read(args, stdin);
  } catch (error) {
    if (error instanceof Failure) return error.message;
    throw error;
  }
  return 'none';
}

test('a file is the same value however it was saved, with its line end', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-cli-'));
  const file = join(folder.path, 'f');
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(file, Buffer.from('\uFEFFh\u00fcnter2\r\n', encoding));
    assert.deepEqual(await read([`p=@${file}`]), { p: 'h\u00fcnter2\r\n' });
    writeFileSync(file, Buffer.from('\uFEFF{"p": "h\u00fcnter2"}\r\n', encoding));
    assert.deepEqual(await read([`@${file}`]), { p: 'h\u00fcnter2' });
  }
});

test('binary content is refused, and the way to store it named', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-cli-'));
  const file = join(folder.path, 'keystore');
  for (const bytes of [
    Buffer.from([0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2]),
    Buffer.from([0x30, 0x82, 0x0a, 0x4f]),
    Buffer.from('{"password": "h\u00fcnter2"}', 'latin1'),
  ]) {
    writeFileSync(file, bytes);
    for (const arg of [`p=@${file}`, `@${file}`]) {
      const text = await refusal([arg]);
      assert.match(text, /keystore is not UTF-8 text\. Save text as UTF-8; .*base64 -w0 FILE/);
      assert.equal(text.includes('nter2'), false);
    }
  }
  assert.throws(() => decoded(Buffer.from([0xff]), 'the standard input'), /the standard input is not UTF-8/);
});

test('invalid JSON is reported with its position and without its text', async () => {
  for (const [json, where] of [
    ['{"a": 1,\n "hunter2" 2}', 'invalid JSON: see line 2, column 12'],
    ["{'hunter2': 1}", 'invalid JSON: see line 1, column 2'],
    ['{"a": "hunter2"', 'invalid JSON: unexpected end of input'],
    ['', 'invalid JSON: unexpected end of input'],
  ] as const) {
    const text = await refusal(['-'], json);
    assert.ok(text.includes(where), text);
    assert.equal(text.includes('hunter2'), false, text);
  }
});
