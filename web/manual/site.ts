/** Builds the manual as a static site. Its scripts are classic ones, because a browser loads no modules from a `file:` URL. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'rolldown';
import { FLAT, installManual, manualFiles } from '../../packaging/manual.ts';
import { writePages } from './pages.ts';
import type { Page } from './search/content.ts';
import { readSources } from './sources.ts';

const SHEETS = ['../src/styles/tokens.css', 'browser/frame.css', 'browser/article.css', 'browser/search.css'];

/** Returns what the site's search looks through. */
export async function buildSite(folder: string): Promise<readonly Page[]> {
  const pages = await writePages(folder, readSources());
  installManual(
    folder,
    FLAT,
    manualFiles().filter((file) => !file.endsWith('.md')),
  );
  const assets = {
    'favicon.svg': read('../public/favicon.svg'),
    'manual.css': SHEETS.map(read).join('\n'),
    'manual.js': await bundle('browser/main.ts'),
    'content.js': `window.manualContent = ${JSON.stringify(pages)};\n`,
  };
  mkdirSync(join(folder, 'assets'));
  for (const [name, text] of Object.entries(assets)) {
    writeFileSync(join(folder, 'assets', name), text);
    writeFileSync(join(folder, 'assets', `${name}.gz`), gzipSync(text));
  }
  return pages;
}

function read(path: string): string {
  return readFileSync(join(import.meta.dirname, path), 'utf8');
}

async function bundle(entry: string): Promise<string> {
  const input = join(import.meta.dirname, entry);
  const { output } = await build({ input, write: false, output: { format: 'iife', minify: true } });
  return output[0].code;
}
