/** The search of the manual: from what a person typed to the sections that answer it, best first. */
import type { Page } from './content.ts';
import { type Excerpt, excerptOf } from './excerpt.ts';
import { rank } from './rank.ts';
import { createIndex } from './word-index.ts';

export type Result = {
  readonly href: string;
  readonly title: string;
  readonly heading: string;
  readonly excerpt: Excerpt;
};

export type Search = (question: string) => readonly Result[];

const QUESTION_LENGTH_MAX = 1000;
const RESULTS_MAX = 20;
const RESULTS_PER_PAGE_MAX = 3;

export function createSearch(pages: readonly Page[]): Search {
  const lookUp = createIndex(pages);
  return (typed) => {
    const question = essence(typed.slice(0, QUESTION_LENGTH_MAX));
    const words = lookUp(question);
    const forms = new Set(words.flatMap((word) => [...word.forms.keys()]));
    return rank(question, words)
      .filter(
        (match, _, all) =>
          all.filter(({ page }) => page === match.page).indexOf(match) < RESULTS_PER_PAGE_MAX,
      )
      .slice(0, RESULTS_MAX)
      .map(({ page, section, anchor, text }) => ({
        href: anchor === page.sections[0]?.anchor ? page.path : `${page.path}#${anchor}`,
        title: page.sections[0]?.heading ?? page.path,
        heading: section.heading,
        excerpt: excerptOf(text, forms),
      }));
  };
}

/** Of a pasted notification only the alert's name matters, and of the CLI's output only the server's message. */
function essence(typed: string): string {
  return (
    /\bHoldfast[A-Z]\w+/.exec(typed)?.[0] ?? typed.replace(/^.*Code: \d+\. Errors:|https?:\/\/\S+/gs, '')
  );
}
