/** Checks that keep the repository's documents consistent with the sources. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT } from './layers.ts';

export type Page = { readonly path: string; readonly text: string };

/** Every page of prose. */
export function allPages(): readonly Page[] {
  return globSync('**/*.md', { cwd: ROOT, exclude: (name) => name === 'node_modules' || name === '.git' })
    .filter((path) => !path.includes('node_modules/'))
    .sort()
    .map((path) => ({ path, text: readFileSync(join(ROOT, path), 'utf8') }));
}

/** The anchor that a heading gets on the common hosts. */
export function anchorOf(heading: string): string {
  return heading
    .trim()
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replace(/ /g, '-');
}

function withoutCode(text: string): string {
  return text.replace(/^```[\s\S]*?^```/gm, '').replace(/`[^`\n]*`/g, '');
}

function anchorsOf(text: string): ReadonlySet<string> {
  const prose = text.replace(/^```[\s\S]*?^```/gm, '');
  return new Set([...prose.matchAll(/^#+ (.+)$/gm)].map((found) => anchorOf(found[1] as string)));
}

/** Returns the links to missing files or headings. Links to other sites are not followed. */
export function brokenLinks(pages: readonly Page[]): readonly string[] {
  const found: string[] = [];
  for (const page of pages) {
    for (const link of withoutCode(page.text).matchAll(/\]\(([^)\s]+)\)/g)) {
      const target = link[1] as string;
      if (/^[a-z]+:/.test(target)) continue;
      const [file = '', anchor] = target.split('#');
      const path = file === '' ? page.path : join(dirname(page.path), file);
      if (file !== '' && !existsSync(join(ROOT, path))) {
        found.push(`${page.path}: ${target} is not there`);
        continue;
      }
      if (anchor === undefined || !path.endsWith('.md')) continue;
      const text = file === '' ? page.text : readFileSync(join(ROOT, path), 'utf8');
      if (!anchorsOf(text).has(anchor)) found.push(`${page.path}: ${target} names no heading`);
    }
  }
  return found;
}

/** Returns the releases that a page names, of those before the changelog's newest. A code span may hold a stored name with a version. */
export function earlierReleasesIn(page: string, changelog: string): readonly string[] {
  const [, ...earlier] = changelog.match(/(?<=^## )\d+\.\d+/gm) ?? [];
  const prose = page.replace(/`[^`\n]+`/g, '');
  return [...prose.matchAll(/(?<![\d.])(\d+\.\d+)\.(?:\d+|x)\b(?!\.\d)/g)]
    .filter(([, minor = '']) => earlier.includes(minor))
    .map(([version]) => version);
}

/** Returns the texts that the page quotes and that no source contains any more. */
export function staleTexts(page: string, sources: string): readonly string[] {
  const found: string[] = [];
  for (const row of page.matchAll(/^- `([^`]{12,})`/gm)) {
    const parts = (row[1] as string).replace(/^\d+ errors? occurred: \* /, '').split(/…| \* /);
    const longest = parts.reduce((a, b) => (b.length > a.length ? b : a));
    if (!sources.includes(longest.trim())) found.push(row[1] as string);
  }
  return found;
}

/** Names of settings and environment variables that a source of server/src/config reads. */
export function settingsOf(source: string): readonly string[] {
  const read = [
    ...source.matchAll(/\b\w*[rR]eader\??\.(?!finish\()\w+\(\s*'([a-z]\w+)'|\btelemetry\?\.\w+\('(\w+)'/g),
  ].map((found) => (found[1] ?? found[2]) as string);
  const tables = [...source.matchAll(/IGNORED: Readonly<Record<string, string>> = \{([\s\S]*?)\n\};/g)];
  const ignored = tables.flatMap((table) =>
    [...(table[1] as string).matchAll(/^ {2}(\w+):/gm)].map((row) => row[1] as string),
  );
  const environment = [...source.matchAll(/'(VAULT_[A-Z_]+)'/g)].map((found) => found[1] as string);
  return [...read, ...ignored, ...environment];
}
