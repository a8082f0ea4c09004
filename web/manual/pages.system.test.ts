import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { writePages } from './pages.ts';
import { createSearch } from './search/search.ts';

const ODD = '<x> {{ name }} {% raw %}';
const PAGE = [
  `# ${ODD}`,
  '## The `max_loss` setting',
  '## The `max_loss` setting',
  `${ODD} [broken](../none.md#part) [elsewhere](https://example.com/a.md)`,
  '| Size |\n|--:|\n| 1 |',
  '> **Warning:** data loss',
  ...['', 'text', 'unknown', 'sh'].map((language) => `~~~${language}\n# ${ODD}\n~~~`),
].join('\n\n');

test("a page keeps its text, gets GitHub's anchors, and builds with a broken link", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-manual-'));
  await writePages(folder.path, new Map([['deep/page.html', PAGE]]));
  const html = readFileSync(join(folder.path, 'deep', 'page.html'), 'utf8');
  assert.doesNotMatch(html, /<x|style=/);
  assert.equal(html.match(/\{\{ name \}\} \{% raw %\}/g)?.length, 7);
  for (const part of [
    '<h2 id="the-max_loss-setting">',
    '<h2 id="the-max_loss-setting-1">',
    'href="../none.html#part"',
    'href="https://example.com/a.md"',
    'href="../assets/manual.css"',
    '<td class="right">',
    '<blockquote class="warning">',
    '<span class="token comment">',
  ]) {
    assert.ok(html.includes(part), part);
  }
});

test('the words of a link find its target', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-manual-'));
  const sources = new Map([
    ['CHANGELOG.html', '# Changelog\n\n- [Change the threshold](deep/keys.md#rekey)'],
    ['deep/keys.html', '# Keys\n\n## Rekey\n\nYou get new shares.'],
  ]);
  const search = createSearch(await writePages(folder.path, sources));
  assert.deepEqual(
    search('threshold').map(({ href }) => href),
    ['deep/keys.html#rekey'],
  );
});
