/**
 * Ranks the sections of the manual for a question. MiniSearch scores each word of it (BM25). A section then gains by having
 * all the rare words, by having them in one passage or in its heading, and by defining the name or message that was pasted.
 * The factors are tuned against questions.ts.
 */
import MiniSearch from 'minisearch';
import type { Page, Passage, Section } from './content.ts';
import { type Excerpt, excerptOf } from './excerpt.ts';
import { literal, synonymsOf, termsOf } from './terms.ts';

export type Result = {
  readonly href: string;
  readonly title: string;
  readonly heading: string;
  readonly excerpt: Excerpt;
};

export type Search = (question: string) => readonly Result[];

/** A word of the question. `forms` are the terms that stand for it, and `scores` are by section. */
type Word = {
  readonly forms: ReadonlySet<string>;
  readonly scores: ReadonlyMap<number, number>;
  readonly rarity: number;
};

type Candidate = { readonly page: Page; readonly section: Section; readonly score: number };
type Match = Candidate & { readonly anchor: string; readonly text: string };

const QUESTION_LENGTH_MAX = 1000;
const CANDIDATES_MAX = 150;
const RESULTS_MAX = 20;
const RESULTS_PER_PAGE_MAX = 3;

const FIELD_BOOSTS = { heading: 1.3, title: 0.6, summary: 0.6, text: 1 };
const SYNONYM_WEIGHT = 0.55;

export function createSearch(pages: readonly Page[]): Search {
  const sections = pages.flatMap((page) => page.sections.map((section) => ({ page, section })));
  const index = new MiniSearch({
    fields: Object.keys(FIELD_BOOSTS),
    tokenize: termsOf,
    searchOptions: { tokenize: (term) => [term], boost: FIELD_BOOSTS, bm25: { k: 1.2, b: 0.5, d: 0.3 } },
  });
  for (const [id, { page, section }] of sections.entries()) {
    const { heading, summary, passages } = section;
    index.add({
      id,
      heading,
      summary,
      title: titleOf(page),
      text: passages.map(({ text }) => text).join('\n'),
    });
  }
  return (typed) => {
    const question = essence(typed.slice(0, QUESTION_LENGTH_MAX));
    const words = [...new Set(termsOf(question))]
      .map((term) => lookUp(index, term))
      .filter(({ scores }) => scores.size > 0);
    const matches = sections
      .map(({ page, section }, id) => {
        const sum = words.reduce((all, { scores }) => all + (scores.get(id) ?? 0), 0);
        return { page, section, score: sum * share(words, ({ scores }) => scores.has(id)) * page.weight };
      })
      .filter(({ score }) => score > 0)
      .sort(byScore)
      .slice(0, CANDIDATES_MAX)
      .map((candidate) => examine(candidate, words, literal(question)))
      .sort(byScore);
    const forms = new Set(words.flatMap((word) => [...word.forms]));
    return matches
      .filter(
        (match) => matches.filter(({ page }) => page === match.page).indexOf(match) < RESULTS_PER_PAGE_MAX,
      )
      .slice(0, RESULTS_MAX)
      .map(({ page, section, anchor, text }) => ({
        href: anchor === page.sections[0]?.anchor ? page.path : `${page.path}#${anchor}`,
        title: titleOf(page),
        heading: section.heading,
        excerpt: excerptOf(text, forms),
      }));
  };
}

/** Of a pasted notification only the alert's name matters, and of the CLI's output only the server's message. */
function essence(typed: string): string {
  return /\bHoldfast[A-Z]\w+/.exec(typed)?.[0] ?? typed.replace(/^.*Code: \d+\. Errors:|https?:\/\/\S+/gs, '');
}

function titleOf(page: Page): string {
  return page.sections[0]?.heading ?? page.path;
}

function byScore(a: Candidate, b: Candidate): number {
  return b.score - a.score;
}

function lookUp(index: MiniSearch, term: string): Word {
  const forms = new Set<string>();
  const scores = new Map<number, number>();
  const add = (form: string, weight: number, options = {}): void => {
    for (const { id, score, terms } of index.search(form, options)) {
      scores.set(id, Math.max(scores.get(id) ?? 0, score * weight));
      for (const found of terms) forms.add(found);
    }
  };
  add(term, 1);
  for (const synonym of synonymsOf(term)) add(synonym, SYNONYM_WEIGHT);
  // A word that no page has may be unfinished or mistyped.
  if (scores.size === 0) add(term, 1, { prefix: true });
  if (scores.size === 0 && term.length > 4) add(term, 1, { fuzzy: 0.25, maxFuzzy: 2 });
  return { forms, scores, rarity: Math.log(1 + index.documentCount / scores.size) };
}

/** From 0 to 1: how much of the question is there. Rare words count more. */
function share(words: readonly Word[], isThere: (word: Word) => boolean): number {
  const rarityOf = (some: readonly Word[]) => some.reduce((sum, { rarity }) => sum + rarity, 0);
  return rarityOf(words.filter(isThere)) / rarityOf(words);
}

function examine(candidate: Candidate, words: readonly Word[], question: string): Match {
  const { section, score } = candidate;
  const heading: Passage = {
    text: section.heading,
    defines: { names: [section.heading], anchor: section.anchor },
  };
  const rated = [...section.passages, heading].map((passage) => {
    const terms = termsOf(passage.text);
    const together = share(words, ({ forms }) => terms.some((term) => forms.has(term)));
    const isQuoted = words.length > 1 && literal(passage.text).includes(question);
    const named = Math.max(0, ...(passage.defines?.names ?? []).map((name) => naming(question, name)));
    return { passage, named, factor: 1 + together ** 2 + (isQuoted ? 1 : 0) + named };
  });
  const [best] = rated.sort((a, b) => b.factor - a.factor);
  const shown = best?.passage === heading ? section.passages[0] : best?.passage;
  const headingTerms = termsOf(section.heading);
  const asked = headingTerms.filter((term) => words.some(({ forms }) => forms.has(term)));
  return {
    ...candidate,
    score: score * (best?.factor ?? 1) * (1 + (0.5 * asked.length) / (headingTerms.length + 1)),
    anchor: (best?.named ? best.passage.defines?.anchor : undefined) ?? section.anchor,
    text: shown?.text ?? '',
  };
}

/** The bonus for a question that contains `name`, in which `…` stands for any text. An everyday word or two earn little. */
function naming(question: string, name: string): number {
  const parts = name
    .split('…')
    .map(literal)
    .filter((part) => part.trim() !== '');
  if (parts.length === 0 || !parts.every((part) => question.includes(part))) return 0;
  const wordCount = parts.join('').trim().split(/ +/).length;
  const isIdentifier = /^-|_|^Holdfast[A-Z]/.test(name);
  if (isIdentifier) return 8;
  if (wordCount > 2) return 2 * wordCount;
  return parts[0] === question ? wordCount : 0;
}
