/** The Markdown of the site: the manual as packages install it, so a link to a source file has become that file's path. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FLAT, installedPage, manualFiles } from '../../packaging/manual.ts';
import { ROOT } from '../../tools/layers.ts';

/** Markdown by the page's path in the site, such as `reference/api.html`. */
export type Sources = ReadonlyMap<string, string>;

export function readSources(): Sources {
  const files = manualFiles();
  return new Map(
    files
      .filter((file) => file.endsWith('.md'))
      .map((file) => {
        const text = readFileSync(join(ROOT, file), 'utf8').replace(/^<!--.*-->$/gm, '');
        return [siteLink(FLAT(file)), installedPage(file, text, FLAT, files)];
      }),
  );
}

/** Where a link between Markdown files leads in the site. */
export function siteLink(target: string): string {
  return /^[a-z]+:/.test(target) ? target : target.replace(/\.md(?=#|$)/, '.html');
}
