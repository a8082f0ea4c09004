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

/** Pages for developers, which are found by their titles only. */
const INTERNAL = /^(?:decisions\/|formats\/|internals\/|ARCHITECTURE|CONTRIBUTING|STYLE|CHANGELOG)/;

/** The first match applies. Any other page has the weight 1. */
const WEIGHTS: readonly (readonly [RegExp, number])[] = [
  [INTERNAL, 0.15],
  [/^reference\//, 0.35],
  // These use the words of DR for something else, so a question means them only if it names them.
  [/^(?:README|guide|ui)\.|performance-replication|warm-standby|moving-in|migrat|import|etcd/, 0.7],
  [/^troubleshooting\/|-reference\./, 0.9],
  [/^runbook\./, 1.25],
  [/^(?:concepts|install|deploy|monitoring|backup|failover)\./, 1.15],
];

export function searchable(path: string, sections: readonly Section[]): Page {
  const weight = WEIGHTS.find(([pattern]) => pattern.test(path))?.[1] ?? 1;
  if (!INTERNAL.test(path)) return { path, weight, sections };
  return { path, weight, sections: sections.slice(0, 1).map((title) => ({ ...title, passages: [] })) };
}
