/** Says for each word of a question how much it tells, and how much each section and page is about it (BM25, by MiniSearch). */
import MiniSearch, { type SearchOptions } from 'minisearch';
import type { Page, Passage, Section } from './content.ts';
import { isVague, termsOf } from './terms.ts';
import { synonymsOf } from './thesaurus.ts';

/** A section with the terms of its parts. `topic` are those of its page's title and summary. */
export type Indexed = {
  readonly page: Page;
  readonly section: Section;
  readonly topic: readonly string[];
  readonly heading: readonly string[];
  readonly labels: readonly (readonly string[])[];
  readonly passages: readonly (Passage & { readonly terms: readonly string[] })[];
};

/** `forms` are the terms that stand for the word, with how much each counts. Scores run from 0 to 1. */
export type Word = {
  readonly forms: ReadonlyMap<string, number>;
  readonly weight: number;
  readonly sections: ReadonlyMap<Indexed, number>;
  readonly pages: ReadonlyMap<Page, number>;
};

/** A heading counts as if the text had it this often. */
const HEADING_REPEATS = 3;
const BM25 = { k: 1.2, b: 0.5, d: 0 };
const SYNONYM_WEIGHT = 0.7;
const VAGUE_WEIGHT = 0.6;
const INCIDENTAL_WEIGHT_MAX = 2.3;
const SUBJECT_WEIGHT_MAX = 3.5;

export function createIndex(pages: readonly Page[]): (question: string) => readonly Word[] {
  const all = pages.flatMap((page) => page.sections.map((section) => indexed(page, section)));
  const index = new MiniSearch({ fields: ['terms'], tokenize: (terms) => terms.split(' ') });
  for (const [id, { page, heading, labels, passages }] of all.entries()) {
    const title = termsOf(page.sections[0]?.heading ?? '');
    const terms = [
      title,
      ...Array(HEADING_REPEATS).fill(heading),
      ...new Set(labels.flat()),
      ...passages.map((passage) => passage.terms),
    ];
    index.add({ id, terms: terms.flat().join(' ') });
  }
  return (question) =>
    [...new Set(termsOf(question))]
      .map((term) => lookUp(index, all, term))
      .filter(({ forms }) => forms.size > 0);
}

function indexed(page: Page, section: Section): Indexed {
  const [first] = page.sections;
  const passages = [...section.passages, ...(section.summary ? [{ text: section.summary }] : [])];
  return {
    page,
    section,
    topic: termsOf(`${first?.heading} ${first?.summary ?? ''}`),
    heading: termsOf(section.heading),
    labels: (section.labels ?? []).map(termsOf),
    passages: passages.map((passage) => ({ ...passage, terms: termsOf(passage.text) })),
  };
}

function lookUp(index: MiniSearch, all: readonly Indexed[], term: string): Word {
  const forms = new Map<string, number>();
  const sections = new Map<Indexed, number>();
  const add = (form: string, weight: number, options: SearchOptions = {}): void => {
    const hits = index.search(form, { ...options, bm25: BM25 });
    for (const { id, score, terms } of hits) {
      const section = all[id];
      // Relative to the best hit, or a rare synonym would outweigh the word itself.
      const relative = (weight * score) / (hits[0]?.score ?? score);
      if (section) sections.set(section, Math.max(sections.get(section) ?? 0, relative));
      for (const found of terms) forms.set(found, weight);
    }
  };
  add(term, 1);
  const synonymWeight = forms.size > 0 ? SYNONYM_WEIGHT : 1;
  for (const synonym of synonymsOf(term)) add(synonym, synonymWeight);
  // A word that no page has may be unfinished or mistyped.
  if (forms.size === 0) add(term, 1, { prefix: true });
  if (forms.size === 0 && term.length > 4) add(term, 1, { fuzzy: 0.25, maxFuzzy: 2 });

  // A longer page needs more sections with the word to be about it.
  const sums = new Map<Page, number>();
  for (const [{ page }, score] of sections) sums.set(page, (sums.get(page) ?? 0) + score);
  const pages = new Map(
    [...sums].map(([page, sum]) => [page, sum / (sum + Math.sqrt(page.sections.length) / 4)]),
  );
  return { forms, weight: weightOf(term, forms, all, sections.size), sections, pages };
}

/** A rare word tells more, unless it is incidental, as "night" in "last night's backup". No heading or summary has such a word. */
function weightOf(term: string, forms: Word['forms'], all: readonly Indexed[], sectionCount: number): number {
  if (isVague(term)) return VAGUE_WEIGHT;
  const isForm = (other: string) => forms.has(other);
  const isSubject = all.some(({ heading, topic }) => heading.some(isForm) || topic.some(isForm));
  return Math.min(
    Math.log(1 + all.length / sectionCount),
    isSubject ? SUBJECT_WEIGHT_MAX : INCIDENTAL_WEIGHT_MAX,
  );
}
