/** The navigation, read from docs/index.md: a `##` heading is a group, and a list item that begins with a link is an entry. */
import { dirname, relative } from 'node:path';
import { type Sources, siteLink } from './sources.ts';

export type Entry = { readonly label: string; readonly href: string; readonly summary: string };
export type Group = { readonly title: string; readonly ordered: boolean; readonly entries: readonly Entry[] };

/** `entry` is the page's own, or that of the page which lists its folder. */
export type Place = { readonly group: Group; readonly entry: Entry };

export const HOME = 'index.html';

const ENTRY = /^(?:-|\d+\.) \[([^\]]+)\]\(([^)]+)\):? ?(.*)/gm;

export function navigationOf(sources: Sources): readonly Group[] {
  const [, ...parts] = (sources.get(HOME) ?? '').split(/^## /m);
  return parts
    .map((part) => ({
      title: part.slice(0, part.indexOf('\n')),
      ordered: /^1\. /m.test(part),
      entries: [...part.matchAll(ENTRY)].map(([, label = '', target = '', summary = '']) => ({
        label: label.replaceAll('`', ''),
        href: siteLink(target),
        summary,
      })),
    }))
    .filter(({ entries }) => entries.length > 0);
}

/** Undefined for a page that a reader cannot reach through the navigation. */
export function placeOf(path: string, groups: readonly Group[], sources: Sources): Place | undefined {
  const places = groups.flatMap((group) => group.entries.map((entry) => ({ group, entry })));
  const listing = [`${dirname(path)}.html`, `${dirname(path)}/README.html`].find((parent) =>
    sources.get(parent)?.includes(`](${relative(dirname(parent), path).replace(/html$/, 'md')}`),
  );
  return (
    places.find(({ entry }) => entry.href === path) ?? places.find(({ entry }) => entry.href === listing)
  );
}
