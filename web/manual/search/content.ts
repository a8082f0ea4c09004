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
  readonly passages: readonly Passage[];
};

/** The first section has the page's title. */
export type Page = { readonly path: string; readonly weight: number; readonly sections: readonly Section[] };

/** The anchor of the section whose table rows define words. */
export const GLOSSARY = 'glossary';

/** Pages for developers, which are found by their titles only. */
const INTERNAL = /^(?:decisions\/|formats\/|internals\/|ARCHITECTURE|CONTRIBUTING|STYLE|CHANGELOG)/;

const ONLY_LINKS = /^(?:See also|Related pages)$/;

/** The first match applies. Any other page has the weight 1. */
const WEIGHTS: readonly (readonly [RegExp, number])[] = [
  [INTERNAL, 0.15],
  [/^reference\//, 0.35],
  // These use the words of DR for something else, so a question means them only if it names them.
  [
    /^(?:README|SECURITY|guide|ui|metrics)\b|performance-r|namespaces|plugins|warm-standby|moving-in|migrat|import|etcd/,
    0.7,
  ],
  [/^troubleshooting\/|^alerts\.|-reference\./, 0.85],
  [/^(?:concepts|install|deploy|monitoring|backup|failover|runbook)\./, 1.2],
  [/^maintenance\./, 1.1],
];

export function searchable(path: string, sections: readonly Section[]): Page {
  const weight = WEIGHTS.find(([pattern]) => pattern.test(path))?.[1] ?? 1;
  if (!INTERNAL.test(path))
    return { path, weight, sections: sections.filter(({ heading }) => !ONLY_LINKS.test(heading)) };
  return { path, weight, sections: sections.slice(0, 1).map((title) => ({ ...title, passages: [] })) };
}
