/** Every file of the repository that is generated from the sources, wholly or in part. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { documentWithMutants } from '../../sim/src/mutants/document.ts';
import { coveragePage } from '../coverage/page.ts';
import type { Page } from '../documents.ts';
import { ROOT, withPicture } from '../layers.ts';
import { ALERT_RULES, alertRulesText } from '../reference/alert-rules.ts';
import { FOLDER } from '../reference/markdown.ts';
import { loadSources, referencePages } from '../reference/pages.ts';
import { withUnsupportedFeatures, withUnsupportedFields } from './compatibility.ts';
import { withStorageKeys } from './storage-keys.ts';

/** A page that differs from its generated text. Without `text` it must be removed. */
export type OutdatedPage = { readonly path: string; readonly text?: string };

export async function outdatedPages(): Promise<readonly OutdatedPage[]> {
  const pages = await generatedPages();
  const paths = new Set(pages.map(({ path }) => path));
  const obsolete = globSync(`${FOLDER}/**/*.md`, { cwd: ROOT }).filter((path) => !paths.has(path));
  return [
    ...pages.filter(({ path, text }) => !existsSync(join(ROOT, path)) || read(path) !== text),
    ...obsolete.map((path) => ({ path })),
  ];
}

async function generatedPages(): Promise<readonly Page[]> {
  const edited = (path: string, edit: (text: string) => string) => ({ path, text: edit(read(path)) });
  return [
    ...referencePages(await loadSources()),
    { path: ALERT_RULES, text: alertRulesText() },
    { path: `${FOLDER}/coverage.md`, text: await coveragePage() },
    edited('docs/clients.md', (text) => withUnsupportedFeatures(withUnsupportedFields(text))),
    edited('docs/formats/storage-keys.md', withStorageKeys),
    edited('docs/internals/guarantees.md', documentWithMutants),
    edited('ARCHITECTURE.md', withPicture),
  ];
}

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}
