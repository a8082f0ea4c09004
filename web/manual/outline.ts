/** Divides a parsed page into sections, for its table of contents and the search, and gives them their anchors. */
import type { Token } from '@11ty/eleventy';
import { anchorOf } from '../../tools/documents.ts';
import { GLOSSARY, type Passage, type Section } from './search/content.ts';

/** Sets the `id` of each heading, and of each table row or list item that defines a name. */
export function outline(tokens: readonly Token[]): readonly Section[] {
  const sections: (Section & { passages: Passage[] })[] = [];
  const taken = new Set<string>();
  const identify = (token: Token, wanted: string): string => {
    let id = wanted;
    for (let repeat = 1; taken.has(id); repeat += 1) id = `${wanted}-${repeat}`;
    taken.add(id);
    token.attrSet('id', id);
    return id;
  };
  const add = (text: string, first?: Token, item?: Token): void => {
    const names = sections.at(-1)?.anchor === GLOSSARY ? textOf(first).split(', ') : leadingNames(first);
    // No heading's anchor has a dot.
    const defines = item && names[0] && { names, anchor: identify(item, `item.${anchorOf(names[0])}`) };
    sections.at(-1)?.passages.push({ text, ...(defines && { defines }) });
  };
  for (const [at, token] of tokens.entries()) {
    const [before, next] = [tokens[at - 1], tokens[at + 1]];
    if (token.type === 'heading_open') {
      const heading = textOf(next);
      const anchor = identify(token, anchorOf(heading));
      sections.push({ heading, anchor, level: Number(token.tag.slice(1)), passages: [] });
    } else if (token.type === 'paragraph_open') {
      add(textOf(next), next, before?.type === 'list_item_open' ? before : undefined);
    } else if (token.type === 'tr_open' && next?.type === 'td_open') {
      // A cell is three tokens: its start, its content and its end.
      const cells: string[] = [];
      for (let cell = at + 1; tokens[cell]?.type === 'td_open'; cell += 3)
        cells.push(textOf(tokens[cell + 1]));
      add(cells.filter(Boolean).join(' · '), tokens[at + 2], token);
    } else if (token.type === 'fence') {
      add(token.content.replace(/\s+/g, ' ').trim());
    }
  }
  return sections;
}

function textOf(inline: Token | undefined): string {
  return (inline?.children ?? [])
    .map(({ type, content }) => (type.endsWith('break') ? ' ' : content))
    .join('');
}

/** The settings, alerts or error messages with which an item begins. */
function leadingNames(inline: Token | undefined): readonly string[] {
  const names: string[] = [];
  for (const { type, content } of inline?.children ?? []) {
    if (type === 'code_inline') names.push(content);
    else if (type === 'link_open' || /[^, ]/.test(content)) break;
  }
  return names;
}
