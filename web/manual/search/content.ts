/** What the build gives the search, and how much each kind of page counts. */

/** A paragraph, list item, table row or code block. */
export type Passage = {
  readonly text: string;
  /** The settings, alerts or error messages that the passage explains. */
  readonly defines?: { readonly names: readonly string[]; readonly anchor: string };
};

export type Section = {
  readonly heading: string;
  readonly anchor: string;
  readonly level: number;
  /** What docs/index.md says of it. */
  readonly summary?: string;
  /** The texts of the links that lead to it. */
  readonly labels?: readonly string[];
  readonly passages: readonly Passage[];
};

/** The first section has the page's title. `prior` is added to the score of each section. */
export type Page = { readonly path: string; readonly prior: number; readonly sections: readonly Section[] };

/** The anchor of the section whose table rows define words. */
export const GLOSSARY = 'glossary';

/** Pages for developers, of which only the title is searched. */
const TITLE_ONLY = /^(?:decisions\/|formats\/|internals\/|ARCHITECTURE|CONTRIBUTING|STYLE|CHANGELOG)/;

const ONLY_LINKS = /^(?:See also|Related pages|Rare procedures|Where to go next|Less common changes)$/;

/** The first match applies. Any other page has the prior 0. */
const PRIORS: readonly (readonly [RegExp, number])[] = [
  [TITLE_ONLY, -6],
  [/^reference\//, -3],
  // These use the words of common tasks for something else, so a question means them only if it names them.
  [
    /^(?:README|index|SECURITY|guide|ui|metrics)\b|performance-r|namespaces|plugins|warm-standby|moving-in|import/,
    -1,
  ],
  [/^(?:install|monitoring|backup|failover)-reference\./, 0.6],
  [/^(?:troubleshooting|alerts)\.|-reference\./, -0.4],
  [/^(?:concepts|glossary|install|deploy|monitoring|backup|failover|runbook|incidents)\./, 1.2],
  [/^(?:maintenance|raft|tokens|policies|kv)\./, 0.6],
];

export function searchable(path: string, sections: readonly Section[]): Page {
  const prior = PRIORS.find(([pattern]) => pattern.test(path))?.[1] ?? 0;
  if (!TITLE_ONLY.test(path))
    return { path, prior, sections: sections.filter(({ heading }) => !ONLY_LINKS.test(heading)) };
  return { path, prior, sections: sections.slice(0, 1).map((title) => ({ ...title, passages: [] })) };
}
