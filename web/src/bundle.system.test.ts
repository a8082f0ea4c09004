/** What the first visit costs, and what the content security policy demands of the files. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';

/** The budget of the first load: the document, scripts and styles up to a page that can be used. */
const GZIP_BYTES_MAX = 150_000;

type Chunk = {
  readonly file: string;
  readonly imports?: readonly string[];
  readonly css?: readonly string[];
};

let folder = '';
let chunks: Readonly<Record<string, Chunk>> = {};

before(() => {
  const root = fileURLToPath(new URL('../..', import.meta.url));
  folder = mkdtempSync(join(tmpdir(), 'holdfast-web-'));
  const vite = join(root, 'node_modules', 'vite', 'bin', 'vite.js');
  const args = [vite, 'build', '--config', join(root, 'web', 'vite.config.ts'), '--outDir', folder];
  const done = spawnSync(process.execPath, [...args, '--logLevel', 'warn'], { cwd: root, encoding: 'utf8' });
  assert.equal(done.status, 0, done.stderr);
  chunks = JSON.parse(readFileSync(join(folder, 'manifest.json'), 'utf8'));
});

after(() => rmSync(folder, { recursive: true, force: true }));

/** A chunk and all that it imports before it runs. */
function withImports(names: readonly string[]): ReadonlySet<string> {
  const found = new Set<string>();
  const add = (name: string): void => {
    if (found.has(name)) return;
    found.add(name);
    for (const other of chunks[name]?.imports ?? []) add(other);
  };
  names.forEach(add);
  return found;
}

function gzipBytes(files: Iterable<string>): number {
  let sum = 0;
  for (const file of files) sum += gzipSync(readFileSync(join(folder, file)), { level: 9 }).length;
  return sum;
}

test('no first page costs more than the budget', () => {
  const firstPages = [
    'src/pages/start/init.tsx',
    'src/pages/start/unseal.tsx',
    'src/pages/start/login.tsx',
    'src/pages/secondary/secondary.tsx',
    'src/pages/overview/overview.tsx',
  ];
  for (const page of firstPages) {
    assert.ok(chunks[page], `${page} is a chunk of its own`);
    const extra = page.includes('overview') ? ['src/shell/session-menu.tsx'] : [];
    const names = [...withImports(['index.html', page, ...extra])];
    const files = names.flatMap((name) => [chunks[name]?.file ?? '', ...(chunks[name]?.css ?? [])]);
    const bytes = gzipBytes(new Set(['index.html', ...files]));
    assert.ok(bytes <= GZIP_BYTES_MAX, `${page}: ${bytes} bytes`);
    console.log(`${page}: ${bytes} bytes after gzip`);
  }
});

test('every text is compressed by the build, so that the server need not', () => {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const texts = names.filter((name) => /\.(?:css|html|js|svg)$/.test(name));
  assert.ok(texts.length > 10);
  for (const name of texts) {
    assert.deepEqual(gunzipSync(readFileSync(join(folder, `${name}.gz`))), readFileSync(join(folder, name)));
    assert.ok(names.includes(`${name}.br`), name);
  }
});

test('every page is loaded by itself', () => {
  const routes = readFileSync(fileURLToPath(new URL('./routes.tsx', import.meta.url)), 'utf8');
  const pages = [...routes.matchAll(/import\('\.\/(pages\/[^']+)'\)/g)].map((found) => `src/${found[1]}`);
  const first = withImports(['index.html']);
  assert.ok(pages.length > 10);
  for (const page of pages) {
    assert.ok(chunks[page], page);
    assert.equal(first.has(page), false, page);
  }
});

test('the page holds no script and no style of its own, and nothing comes from elsewhere', () => {
  const html = readFileSync(join(folder, 'index.html'), 'utf8');
  assert.doesNotMatch(html, /<script(?![^>]*\bsrc=)|<style|\bstyle=|\bon\w+=/);
  for (const [, url] of html.matchAll(/(?:src|href)="([^"]*)"/g)) assert.match(url ?? '', /^\/ui\//);
  const styles = readdirSync(join(folder, 'assets')).filter((name) => name.endsWith('.css'));
  assert.ok(styles.length > 0);
  for (const name of styles) {
    assert.doesNotMatch(readFileSync(join(folder, 'assets', name), 'utf8'), /@import|url\((?!['"]?\/ui\/)/);
  }
});
