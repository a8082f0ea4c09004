/** What pages call the sections that they link to. Such a label often has the words of a question, where the heading has others. */
import { type Sources, siteLink } from './sources.ts';

/** The distinct labels by target, such as `keys.html#rekey`. */
export function linkLabels(sources: Sources): ReadonlyMap<string, ReadonlySet<string>> {
  const labels = new Map<string, Set<string>>();
  for (const [path, text] of sources) {
    for (const [, label = '', target = ''] of text.matchAll(/\[([^[\]]+)\]\(([\w./#-]+)\)/g)) {
      const href = new URL(siteLink(target), `file:///${path}`).href.slice('file:///'.length);
      labels.getOrInsertComputed(href, () => new Set()).add(label.toLowerCase());
    }
  }
  return labels;
}
