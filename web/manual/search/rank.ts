/**
 * Orders the sections that have words of a question, by a weighted sum of evidence. Changing the weights for one question
 * loses others. Give its section a line in synonyms.ts instead, or add a word to the thesaurus.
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

/** Each kind of evidence runs from 0 to 1. */
const GAIN = {
  /** The section is about the words. */
  section: 3,
  /** So is its page. */
  page: 4.5,
  /** One passage has them all. */
  together: 3.8,
  /** It has them in the same order. */
  order: 3,
  /** The heading says what was asked, and little else. */
  heading: 2.5,
  /** The heading or a link to the section does. */
  label: 3.5,
  /** The heading and all those links together have the words. */
  labels: 2,
  /** The page's title and summary have them. */
  topic: 3.2,
  /** The section defines the name or message that was pasted. */
  name: 15,
};

export function rank(question: string, words: readonly Word[]): readonly Match[] {
  return [...new Set(words.flatMap(({ sections }) => [...sections.keys()]))]
    .map((found) => {
      const ofSection = mean(words, ({ sections }) => sections.get(found) ?? 0);
      const ofPage = mean(words, ({ pages }) => pages.get(found.page) ?? 0);
      return { found, score: GAIN.section * ofSection + GAIN.page * ofPage + found.page.prior };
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
  return mean(words, ({ forms }) => terms.reduce((best, term) => Math.max(best, forms.get(term) ?? 0), 0));
}

/** From 0 to 1: how nearly `terms` are the question, with nothing missing and nothing added. */
function fit(words: readonly Word[], terms: readonly string[]): number {
  const asked = terms.filter((term) => words.some(({ forms }) => forms.has(term)));
  return (share(words, terms) * asked.length) / (terms.length + 1);
}

/** From 0 to 1: how many of the question's words follow the same word among `terms`. */
function inOrder(words: readonly Word[], terms: readonly string[]): number {
  const following = words.filter(({ forms }, place) =>
    terms.some((term, at) => forms.has(term) && words[place - 1]?.forms.has(terms[at - 1] ?? '')),
  );
  return following.length / words.length;
}

function examine(found: Indexed, score: number, words: readonly Word[], question: string): Match {
  const { page, section, topic, heading, labels, passages } = found;
  const bonus = section.anchor === GLOSSARY ? defining : naming;
  const top = {
    text: passages[0]?.text ?? '',
    terms: heading,
    defines: { names: [section.heading], anchor: section.anchor },
  };
  const best = [top, ...passages, ...labels.map((terms) => ({ ...top, terms }))]
    .map(({ text, terms, defines }) => {
      const named = Math.max(0, ...(defines?.names ?? []).map((name) => bonus(question, name)));
      const gain = GAIN.together * share(words, terms) + GAIN.order * inOrder(words, terms) + named;
      return { text, gain, anchor: defines && named > 0 ? defines.anchor : section.anchor };
    })
    .reduce((a, b) => (b.gain > a.gain ? b : a));
  const names = [heading, ...labels];
  const gain =
    best.gain +
    GAIN.heading * fit(words, heading) +
    GAIN.label * Math.max(...names.map((name) => fit(words, name))) +
    GAIN.labels * share(words, names.flat()) +
    GAIN.topic * share(words, topic);
  return { page, section, anchor: best.anchor, text: best.text, score: score + gain };
}

/** The bonus for a question that contains `name`, in which `…` stands for any text. An everyday word or two earn none. */
function naming(question: string, name: string): number {
  const parts = name
    .split('…')
    .map(literal)
    .filter((part) => part.trim() !== '');
  if (!parts.every((part) => question.includes(part))) return 0;
  if (/^-\w|\w_\w|^Holdfast[A-Z]/.test(name)) return GAIN.name;
  const wordCount = parts.join('').trim().split(/ +/).length;
  // A short message counts only as most of the question: "the primary is down" may be the mere occasion of one.
  return wordCount > 4 || (wordCount > 2 && parts.join('').length > question.length / 2) ? GAIN.name : 0;
}

/** The bonus for a word of the glossary, if the question is what it means. */
function defining(question: string, name: string): number {
  return question.startsWith(' what ') && termsOf(question).join() === termsOf(name).join() ? GAIN.name : 0;
}
