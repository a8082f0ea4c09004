/**
 * Orders the sections that have words of a question. A section gains when its page is about those words too, when they stand
 * together or in its heading, and when it defines the name or message that was pasted. The factors are tuned on questions.ts.
 */
import { GLOSSARY, type Page, type Section } from './content.ts';
import { literal, termsOf } from './terms.ts';
import type { Indexed, Word } from './word-index.ts';

/** `text` is the passage that fits best. */
export type Match = {
  readonly page: Page;
  readonly section: Section;
  readonly anchor: string;
  readonly text: string;
  readonly score: number;
};

const CANDIDATES_MAX = 100;

const TOGETHER_GAIN = 0.25;
const ORDER_GAIN = 0.5;
const HEADING_GAIN = 0.5;
const TOPIC_GAIN = 0.5;
const NAME_GAIN = 10;

export function rank(question: string, words: readonly Word[]): readonly Match[] {
  return [...new Set(words.flatMap(({ sections }) => [...sections.keys()]))]
    .map((found) => {
      const ofSection = mean(words, ({ sections }) => sections.get(found) ?? 0);
      const ofPage = mean(words, ({ pages }) => pages.get(found.page) ?? 0);
      return { found, score: ofSection * Math.sqrt(ofPage) * found.page.weight };
    })
    .sort((a, b) => b.score - a.score)
    .slice(0, CANDIDATES_MAX)
    .map(({ found, score }) => examine(found, score, words, literal(question)))
    .sort((a, b) => b.score - a.score);
}

function mean(words: readonly Word[], scoreOf: (word: Word) => number): number {
  const total = words.reduce((sum, { weight }) => sum + weight, 0);
  return words.reduce((sum, word) => sum + word.weight * scoreOf(word), 0) / total;
}

/** From 0 to 1: how much of the question is among `terms`. */
function share(words: readonly Word[], terms: readonly string[]): number {
  return mean(words, ({ forms }) => Number(terms.some((term) => forms.has(term))));
}

/** From 0 to 1: how many of the question's words follow the same word among `terms`. */
function inOrder(words: readonly Word[], terms: readonly string[]): number {
  const following = words.filter(({ forms }, place) =>
    terms.some((term, at) => forms.has(term) && words[place - 1]?.forms.has(terms[at - 1] ?? '')),
  );
  return following.length / words.length;
}

function examine(found: Indexed, score: number, words: readonly Word[], question: string): Match {
  const { page, section, topic, heading, passages } = found;
  const bonus = section.anchor === GLOSSARY ? defining : naming;
  const top = {
    text: passages[0]?.text ?? '',
    terms: heading,
    defines: { names: [section.heading], anchor: section.anchor },
  };
  const best = [top, ...passages]
    .map(({ text, terms, defines }) => {
      const named = Math.max(0, ...(defines?.names ?? []).map((name) => bonus(question, name)));
      const factor =
        1 + TOGETHER_GAIN * share(words, terms) ** 2 + ORDER_GAIN * inOrder(words, terms) + named;
      return { text, factor, anchor: defines && named > 0 ? defines.anchor : section.anchor };
    })
    .reduce((a, b) => (b.factor > a.factor ? b : a));
  const asked = heading.filter((term) => words.some(({ forms }) => forms.has(term)));
  const headingFit = (share(words, heading) * asked.length) / (heading.length + 1);
  const factor = best.factor * (1 + HEADING_GAIN * headingFit + TOPIC_GAIN * share(words, topic) ** 2);
  return { page, section, anchor: best.anchor, text: best.text, score: score * factor };
}

/** The bonus for a question that contains `name`, in which `…` stands for any text. An everyday word or two earn none. */
function naming(question: string, name: string): number {
  const parts = name
    .split('…')
    .map(literal)
    .filter((part) => part.trim() !== '');
  if (!parts.every((part) => question.includes(part))) return 0;
  if (/^-\w|\w_\w|^Holdfast[A-Z]/.test(name)) return NAME_GAIN;
  const wordCount = parts.join('').trim().split(/ +/).length;
  // A short message counts only as most of the question: "the primary is down" may be the mere occasion of one.
  return wordCount > 4 || (wordCount > 2 && parts.join('').length > question.length / 2) ? NAME_GAIN : 0;
}

/** The bonus for a word of the glossary, if the question is what it means. */
function defining(question: string, name: string): number {
  return question.startsWith(' what ') && termsOf(question).join() === termsOf(name).join()
    ? 3 * NAME_GAIN
    : 0;
}
