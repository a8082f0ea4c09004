/** The frame of a page. It is complete without JavaScript: the controls that need a script are hidden until it runs. */
import { anchorOf } from '../../tools/documents.ts';
import { escaped } from './markdown.ts';
import { type Entry, type Group, HOME, type Place } from './navigation.ts';
import type { Section } from './search/content.ts';

export type Frame = {
  readonly path: string;
  /** From the page to the site's top folder: empty, or ending in a slash. */
  readonly root: string;
  readonly version: string;
  readonly groups: readonly Group[];
  readonly place: Place | undefined;
  readonly sections: readonly Section[];
};

const icon = (shapes: string) => `<svg class="icon" viewBox="0 0 20 20" aria-hidden="true">${shapes}</svg>`;
const SEARCH = icon('<circle cx="9" cy="9" r="5.5"/><path d="m13 13 4 4"/>');
const THEME = icon('<circle cx="10" cy="10" r="7"/><path d="M10 3a7 7 0 0 1 0 14z" fill="currentColor"/>');
const MENU = icon('<path d="M3 5h14M3 10h14M3 15h14"/>');

export function layout(content: string, frame: Frame): string {
  const { path, root, version, sections } = frame;
  const isHome = path === HOME;
  // On the home page an entry is a card, whose summary has a line of its own.
  const article = isHome ? content.replace(/^(<li><a .*?<\/a>): /gm, '$1 ') : content;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${isHome ? '' : `${escaped(sections[0]?.heading ?? path)} · `}Holdfast manual</title>
<link rel="icon" href="${root}assets/favicon.svg">
<link rel="stylesheet" href="${root}assets/manual.css">
<script src="${root}assets/manual.js"></script>
</head>
<body>
<header>
<a class="skip" href="#page.content">Skip to the content</a>
<button class="menu" popovertarget="page.navigation" aria-label="Menu">${MENU}</button>
<a class="brand" href="${root}${HOME}"><img src="${root}assets/favicon.svg" alt="" width="26" height="26">Holdfast <span>Manual ${escaped(version)}</span></a>
<button class="find scripted" aria-label="Search the manual" aria-keyshortcuts="/">${SEARCH}<span>Search the manual</span><kbd aria-hidden="true">/</kbd></button>
<a class="runbook" href="${root}runbook.html">Runbook</a>
<a class="console" hidden>Web UI</a>
<button class="theme scripted" aria-label="Switch between light and dark">${THEME}</button>
</header>
<div class="columns">
<nav class="sidebar" id="page.navigation" popover aria-label="Manual">${frame.groups.map((group) => groupList(group, frame)).join('')}</nav>
<main id="page.content">
${breadcrumbs(frame)}
<article${isHome ? ' class="home"' : ''}>
${article}</article>
${neighbors(frame)}
</main>
${contents(sections)}
</div>
<dialog aria-label="Search">
<div class="query">${SEARCH}<input role="combobox" aria-label="Search the manual" aria-controls="page.results" aria-expanded="false" placeholder="A question, alert, error message or setting" autocomplete="off" spellcheck="false"><button>Close</button></div>
<div id="page.results" role="listbox" aria-label="Results" hidden></div>
<p role="status"></p>
</dialog>
</body>
</html>
`;
}

function link(href: string, label: string, attributes = ''): string {
  return `<a href="${escaped(href)}"${attributes}>${escaped(label)}</a>`;
}

function groupList(group: Group, { root, place }: Frame): string {
  const isOpen = place === undefined ? group.ordered : place.group === group;
  const tag = group.ordered ? 'ol' : 'ul';
  const items = group.entries.map(
    (entry) =>
      `<li>${link(root + entry.href, entry.label, entry === place?.entry ? ' aria-current="page"' : '')}`,
  );
  return `<details${isOpen ? ' open' : ''}><summary>${escaped(group.title)}</summary><${tag}>${items.join('')}</${tag}></details>\n`;
}

function breadcrumbs({ path, root, place }: Frame): string {
  if (place === undefined) return '';
  const { group, entry } = place;
  const steps = [link(root + HOME, 'Manual'), link(`${root}${HOME}#${anchorOf(group.title)}`, group.title)];
  if (entry.href !== path) steps.push(link(root + entry.href, entry.label));
  return `<nav class="breadcrumbs" aria-label="Breadcrumbs">${steps.join('<span>/</span>')}</nav>`;
}

function neighbors({ path, root, groups }: Frame): string {
  const pages = groups.flatMap(({ entries }) => entries).filter(({ href }) => !href.includes('#'));
  const at = pages.findIndex(({ href }) => href === path);
  if (at === -1) return '';
  const step = (entry: Entry | undefined, rel: string, name: string) =>
    entry
      ? `<a rel="${rel}" href="${root}${entry.href}"><small>${name}</small> ${escaped(entry.label)}</a>`
      : '';
  return `<nav class="neighbors" aria-label="Previous and next page">${step(pages[at - 1], 'prev', 'Previous')}${step(pages[at + 1], 'next', 'Next')}</nav>`;
}

function contents(sections: readonly Section[]): string {
  const items = sections
    .filter(({ level }) => level === 2 || level === 3)
    .map(({ level, anchor, heading }) => `<li class="level-${level}">${link(`#${anchor}`, heading)}`);
  if (items.length < 2) return '';
  return `<nav class="contents" aria-label="On this page"><details><summary>On this page</summary><ul>${items.join('')}</ul></details></nav>`;
}
