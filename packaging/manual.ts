/**
 * The manual as it is installed by a package. Pages in the repository link to each other and to source files. A package has the
 * pages but no sources, so each link is either pointed at the installed file or replaced by the path in the source tree.
 */
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { ROOT } from '../tools/layers.ts';

/** Where a file of the repository is installed, relative to the manual's folder. */
export type Layout = (path: string) => string;

export const AS_IN_REPOSITORY: Layout = (path) => path;

/** For /usr/share/doc/holdfast, where the pages of docs/ lie beside the README. */
export const FLAT: Layout = (path) => path.replace(/^docs(?:\/|$)/, '');

/** Matches code first, so that what looks like a link inside it is left alone. */
const CODE_OR_LINK = /^```[\s\S]*?^```|`[^`\n]*`|\[((?:[^[\]`]|`[^`\n]*`)*)\]\(([^)\s]+)\)/gm;

/** The files of the manual: the README, and the pages that `files` in package.json names. */
export function manualFiles(): readonly string[] {
  const { files } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { files: string[] };
  const patterns = ['README.md', 'LICENSE', 'docs/**', ...files.filter((path) => path.endsWith('.md'))];
  return globSync(patterns, { cwd: ROOT })
    .filter((path) => statSync(join(ROOT, path)).isFile())
    .sort();
}

/** Writes `files` into `folder`. Throws when two of them would be installed under one name. */
export function installManual(
  folder: string,
  layout: Layout,
  files: readonly string[] = manualFiles(),
): void {
  const taken = new Set<string>();
  for (const path of files) {
    const target = join(folder, layout(path));
    if (taken.has(target)) throw new Error(`${path} would overwrite another page at ${target}`);
    taken.add(target);
    const content = readFileSync(join(ROOT, path));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(
      target,
      path.endsWith('.md') ? installedPage(path, String(content), layout, files) : content,
    );
  }
}

/** The text of the page at `path`, with links that work where only `files` are installed. */
export function installedPage(path: string, text: string, layout: Layout, files: readonly string[]): string {
  return text.replace(CODE_OR_LINK, (whole, label?: string, target?: string) => {
    if (label === undefined || target === undefined || /^(?:#|[a-z]+:)/.test(target)) return whole;
    const [file = '', anchor] = target.split('#');
    const source = join(dirname(path), file).replace(/\/$/, '');
    if (files.some((one) => one === source || one.startsWith(`${source}/`))) {
      const installed = relative(dirname(join('/', layout(path))), join('/', layout(source))) || '.';
      return `[${label}](${installed}${anchor === undefined ? '' : `#${anchor}`})`;
    }
    const namesTheFile = basename(label.replaceAll('`', '')) === basename(source);
    return namesTheFile ? `\`${source}\`` : `${label} (\`${source}\` in the source tree)`;
  });
}
