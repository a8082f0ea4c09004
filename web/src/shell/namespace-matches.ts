/** The namespaces that fit what is typed into the switch. Pure. */
import { matches } from '../components/filter.ts';
import { namespaceLabel } from '../session/namespace.ts';

/** The one whose path or name is typed in full comes first, so that Enter picks it. */
export function matchingNamespaces(names: readonly string[], typed: string): readonly string[] {
  const wanted = typed.trim().toLowerCase().replace(/\/$/, '');
  const ranked: [string[], string[], string[]] = [[], [], []];
  for (const name of names) {
    const label = namespaceLabel(name).toLowerCase();
    if (matches(label, wanted))
      ranked[label === wanted ? 0 : label.endsWith(`/${wanted}`) ? 1 : 2].push(name);
  }
  return ranked.flat();
}
