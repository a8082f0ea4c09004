import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../tools/layers.ts';
import { scratchFolder } from '../tools/scratch-folder.ts';
import { AS_IN_REPOSITORY, FLAT, installedPage, installManual, manualFiles } from './manual.ts';
import { checkManual } from './testing/installed-manual.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

test('a link follows its file to where it is installed, and a link to a source becomes its path', () => {
  const files = ['README.md', 'docs/a.md', 'docs/formats/b.md'];
  for (const [page, text, expected] of [
    ['README.md', '[a](docs/a.md#top) [all](docs/)', '[a](a.md#top) [all](.)'],
    ['docs/formats/b.md', '[r](../../README.md) [a](../a.md)', '[r](../README.md) [a](../a.md)'],
    ['docs/a.md', '[formats](formats/)', '[formats](formats)'],
    ['docs/a.md', '[`gate.ts`](../core/gate.ts)', '`core/gate.ts`'],
    ['docs/a.md', 'the [gate](../core/gate.ts)', 'the gate (`core/gate.ts` in the source tree)'],
    ['docs/a.md', '[x](#y) [x](https://example.com/y) `[x](y)`\n```\n[x](y)\n```', undefined],
  ] as const) {
    assert.equal(installedPage(page, text, FLAT, files), expected ?? text);
  }
});

test('the installed manual has no dead link, in either layout', (t) => {
  for (const layout of [AS_IN_REPOSITORY, FLAT]) {
    const folder = scratchFolder(t, 'holdfast-manual-');
    installManual(folder, layout);
    checkManual(folder, layout);
  }
});

test('two pages are never installed under one name', (t) => {
  assert.throws(
    () => installManual(scratchFolder(t, 'holdfast-manual-'), () => 'page.md'),
    /would overwrite/,
  );
});

test('the files of the Debian package name only pages that it installs', (t) => {
  const folder = scratchFolder(t, 'holdfast-manual-');
  installManual(folder, FLAT);
  const named = globSync('packaging/debian/*', { cwd: ROOT }).flatMap((path) =>
    [...read(path).matchAll(/\/usr\/share\/doc\/holdfast\/([\w/-]+\.md)/g)].map(([, page = '']) => page),
  );
  assert.ok(named.length > 0);
  assert.deepEqual(
    named.filter((page) => !existsSync(join(folder, page))),
    [],
  );
});

test('the systemd unit may write to every backup folder that the manual configures', () => {
  const unit = read('packaging/debian/holdfast.service');
  const writable = [...unit.matchAll(/^ReadWritePaths=-?(\S+)$/gm)].map(([, path]) => path);
  const documented = manualFiles()
    .filter((path) => path.endsWith('.md'))
    .flatMap((path) => [...read(path).matchAll(/backup configure .*-to=(\/[\w/-]+)/g)])
    .map(([, folder = '']) => folder);
  assert.ok(documented.length > 0);
  assert.deepEqual(
    documented.filter((folder) => !writable.some((path) => `${folder}/`.startsWith(`${path}/`))),
    [],
  );
});
