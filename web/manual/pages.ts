/** Writes the pages of the site with Eleventy. */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { Eleventy } from '@11ty/eleventy';
import { MANUAL_PATH } from '@holdfast/api/manual';
import { ROOT } from '../../tools/layers.ts';
import { layout } from './layout.ts';
import { linkLabels } from './links.ts';
import { configureMarkdown } from './markdown.ts';
import { HOME, navigationOf, placeOf } from './navigation.ts';
import { type Page, type Section, searchable } from './search/content.ts';
import { SYNONYMS } from './search/synonyms.ts';
import type { Sources } from './sources.ts';

const MISSING = '404.html';
const MISSING_TEXT = `# Page not found

This version of the manual has no such page. Use the search, or start from the [contents](${MANUAL_PATH}index.md).
In an incident, open the [runbook](${MANUAL_PATH}runbook.md).
`;

/** Returns what the search needs of the pages. */
export async function writePages(folder: string, sources: Sources): Promise<readonly Page[]> {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const groups = navigationOf(sources);
  const outlines = new Map<string, readonly Section[]>();
  const eleventy = new Eleventy(relative('.', import.meta.dirname), relative('.', folder), {
    configPath: false,
    config(config) {
      config.setTemplateFormats(['md']);
      config.setUseGitIgnore(false);
      config.amendLibrary('md', (markdown) => configureMarkdown(markdown, outlines));
      for (const [permalink, text] of new Map(sources).set(MISSING, MISSING_TEXT)) {
        config.addTemplate(`${permalink}.md`, text, {
          permalink,
          dynamicPermalink: false,
          templateEngineOverride: 'md',
          eleventyExcludeFromCollections: true,
        });
      }
      config.addTransform('layout', (content, outputPath) => {
        const path = relative(folder, outputPath);
        // The server shows the page for a missing one at any depth, where relative links would not work.
        const root = path === MISSING ? MANUAL_PATH : '../'.repeat(path.split('/').length - 1);
        const place = placeOf(path, groups, sources);
        return layout(content, { path, root, version, groups, place, sections: outlines.get(path) ?? [] });
      });
    },
  });
  eleventy.disableLogger();
  await eleventy.write();
  const entries = groups.flatMap((group) => group.entries);
  const labels = linkLabels(sources);
  return [...sources.keys()].map((path) => {
    const sections = (outlines.get(path) ?? []).map((section) => {
      const target = section.level === 1 ? path : `${path}#${section.anchor}`;
      const entry = entries.find(({ href }) => href === target);
      return {
        ...section,
        ...(entry && { summary: `${entry.label}. ${entry.summary}` }),
        labels: [...new Set([...(labels.get(target) ?? []), ...(SYNONYMS[target] ?? [])])],
      };
    });
    // The lists of the home page count for the pages that they lead to.
    const isList = ({ heading }: Section) => path === HOME && groups.some(({ title }) => title === heading);
    return searchable(
      path,
      sections.filter((section) => !isList(section)),
    );
  });
}
