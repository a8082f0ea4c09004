import assert from 'node:assert/strict';
import { existsSync, globSync, mkdtempDisposableSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { MANUAL_PATH, manualPath, RUNBOOK_SECTIONS, runbookPath } from '@holdfast/api/manual';
import { ROOT } from '../../../tools/layers.ts';
import { allCode } from '../../../tools/tidy.ts';
import { HOME, navigationOf, placeOf } from '../navigation.ts';
import { QUESTIONS } from '../search/questions.ts';
import { createSearch } from '../search/search.ts';
import { SYNONYMS } from '../search/synonyms.ts';
import { buildSite } from '../site.ts';
import { readSources } from '../sources.ts';

const folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-manual-'));
after(() => folder.remove());
const search = createSearch(await buildSite(folder.path));
const pages = new Map(
  globSync('**/*.html', { cwd: folder.path }).map((path) => [
    path,
    readFileSync(join(folder.path, path), 'utf8'),
  ]),
);
const alerts = readFileSync(join(ROOT, 'docs', 'alerts.yml'), 'utf8');

function isBroken(link: string, from = HOME): boolean {
  const { pathname, hash, host } = new URL(link, `https://node${MANUAL_PATH}${from}`);
  if (host !== 'node' || !pathname.startsWith(MANUAL_PATH)) return true;
  const path = pathname.slice(MANUAL_PATH.length);
  if (hash !== '') return !pages.get(path)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`);
  const file = join(folder.path, path);
  return !pages.has(path) && !(existsSync(file) && statSync(file).isFile());
}

test('every link is relative and leads somewhere, and nothing is loaded from another host', () => {
  for (const link of ['none.html', 'runbook.html#none', 'hooks', '../../index.html'])
    assert.ok(isBroken(link), link);
  const broken = new Map<string, string>();
  for (const [path, html] of pages) {
    for (const [, tag, link = ''] of html.matchAll(/<(\w+) [^<>]*?(?:href|src)="([^"]*)"/g)) {
      if (tag === 'a' && /^(?:https?|mailto):/.test(link)) continue;
      if (isBroken(link, path) || (link.startsWith('/') && path !== '404.html')) broken.set(link, path);
    }
  }
  assert.deepEqual(
    [...broken].map(([link, path]) => `${path}: ${link}`),
    [],
  );
});

test('every synonym belongs to a section', () => {
  assert.deepEqual(
    Object.keys(SYNONYMS).filter((link) => isBroken(link)),
    [],
  );
});

test('every page is in the navigation of docs/index.md', () => {
  const sources = new Map(readSources()).set('unlisted.html', '').set('formats/unlisted.html', '');
  const groups = navigationOf(sources);
  assert.deepEqual(
    [...sources.keys()].filter((path) => path !== HOME && placeOf(path, groups, sources) === undefined),
    ['unlisted.html', 'formats/unlisted.html'],
  );
});

test('"Next" leads from the quick start through the seven pages for a new operator', () => {
  const path = ['quickstart', 'concepts', 'install', 'deploy', 'monitoring', 'backup', 'failover', 'runbook'];
  const next = (page: string) => /rel="next" href="(\w+)/.exec(pages.get(`${page}.html`) ?? '')?.[1];
  assert.deepEqual(path.slice(0, -1).map(next), path.slice(1));
});

test('every section that the program links to exists', () => {
  const named = allCode()
    .filter(({ path }) => !path.includes('.test.'))
    .flatMap(({ path, text }) => [
      ...text.matchAll(/manualPath\(\s*'([^']+)'(?:,\s*'([^']+)')?/g),
      ...text.matchAll(/<ManualLink\s[^>]*?page="([^"]+)"/g),
      ...(path === 'web/src/api/explanation.ts' ? text.matchAll(/page: '([^']+)'/g) : []),
    ])
    .map(([, page = '', anchor]) => manualPath(page, anchor));
  assert.ok(named.length > 0);
  assert.deepEqual(
    [...named, ...RUNBOOK_SECTIONS.map(runbookPath)].filter((link) => isBroken(link)),
    [],
  );
});

test("an operator's question finds its page first", () => {
  const missed = QUESTIONS.flatMap(([question, first]) => {
    const href = search(question)[0]?.href ?? 'nothing';
    return first.test(href) && !isBroken(href) ? [] : `${question}: ${href}`;
  });
  assert.deepEqual(missed, []);
});

test("an alert's name finds its section first", () => {
  const names = alerts.match(/(?<=alert: )\w+/g) ?? assert.fail('no alerts');
  assert.deepEqual(
    names.filter((name) => search(name)[0]?.href !== `alerts.html#${name.toLowerCase()}`),
    [],
  );
});

test('a setting leads to its row, and the excerpt marks it', () => {
  const [first] = search('tls_cipher_suites');
  assert.equal(first?.href, 'configuration.html#item.tls_cipher_suites');
  assert.equal(first.excerpt.find(({ marked }) => marked)?.text, 'tls_cipher_suites');
});

test('a question without a known word finds nothing', () => {
  for (const question of ['', 'how do I', '([*\\', 'q'.repeat(100_000)])
    assert.deepEqual(search(question), []);
});
