import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseEventFilter } from '@holdfast/core/model/events/filter';
import { loadRegex } from './regex.ts';

test("a filter's regular expression has the syntax of Go, and does not backtrack", async () => {
  const compile = await loadRegex();
  assert.deepEqual(['a/LOGIN/1', 'a/login/x'].map(compile('(?i)login/[[:digit:]]+\\z')), [true, false]);
  assert.equal(compile('^(a+)+$')(`${'a'.repeat(100)}!`), false);
  assert.throws(() => compile('(a)\\1'), /invalid escape/);
});

test('a metered match agrees with the library', async () => {
  const compile = await loadRegex();
  const parts =
    String.raw`a (?i:k) . (?s:.) [^a] \d+ \p{Greek} 😀 ^ $ (?m:^) (?m:$) \b \B (a|ab)* (|a)+? a{2,3} [^\s\S] |`.split(
      ' ',
    );
  const texts = ['', 'a', 'aab', 'ab a1', '\n', 'a\nK\n', '\u212a', 'λ12', '😀', 'a😀a', '\ud83d'];
  for (const pair of parts.flatMap((first) => parts.map((second) => first + second)))
    for (const source of [pair, `^${pair}$`, `(?:${pair})+a`])
      assert.deepEqual(texts.map(compile(source, () => undefined)), texts.map(compile(source)), source);
});

test('an event filter stops a costly match, and ordinary ones run on the longest path', async () => {
  const fields = { event_type: '', operation: '', source_plugin_mount: '', namespace: '' };
  const path = `kv/data/app-99/${'a/'.repeat(2000)}db`;
  const parse = (source: string) => parseEventFilter(`data_path matches \`${source}\``, loadRegex);
  const names = Array.from({ length: 200 }, (_, n) => `app-${n}`).join('|');
  for (const source of [`^kv/data/(${names})/.*db$`, '(?i).*/(DB|cache)$', '^([\\pL\\d-]+/)+\\w{1,64}$']) {
    const { matches } = await parse(source);
    for (let event = 0; event < 10; event++) assert.ok(matches({ ...fields, data_path: path }), source);
  }
  const { matches } = await parse(`${'.*'.repeat(500)}!`);
  assert.throws(() => matches({ ...fields, data_path: path.slice(0, 100) }), /too costly/);
});
