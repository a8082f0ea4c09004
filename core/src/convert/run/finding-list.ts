/**
 * Collects one kind of finding (such as blockers or notes) for a conversion or export report, in bounded memory. Findings of one
 * mount with equal texts are merged.
 */
import type { ConversionFinding } from '@holdfast/api/conversion-report';

export const TEXT_CHARACTERS_MAX = 600;
const LIST_CHARACTERS_MAX = 128 * 1024;

/** `last` is the latest path. An item may report it several times, also once `paths` is full. */
type Merged = { readonly text: string; count: number; readonly paths: Set<string>; last: string };

export class FindingList {
  omitted = 0;
  readonly #pathsMax: number;
  readonly #merged = new Map<string, Merged>();
  #charactersLeft: number;

  /** `pathsMax` is for each text of a mount, and `charactersMax` for the whole list. */
  constructor(pathsMax: number, charactersMax: number = LIST_CHARACTERS_MAX) {
    this.#charactersLeft = charactersMax;
    this.#pathsMax = pathsMax;
  }

  add(mount: { readonly path: string }, path: string, whole: string): void {
    const text = whole.slice(0, TEXT_CHARACTERS_MAX);
    const name = `${mount.path}\n${text}`;
    const known = this.#merged.get(name);
    if (known === undefined) {
      if (this.#reserve(text.length + path.length))
        this.#merged.set(name, { text, count: 1, paths: new Set([path]), last: path });
      else this.omitted += 1;
    } else if (path !== known.last && !known.paths.has(path)) {
      known.last = path;
      known.count += 1;
      if (known.paths.size < this.#pathsMax && this.#reserve(path.length)) known.paths.add(path);
    }
  }

  all(): readonly ConversionFinding[] {
    return [...this.#merged.values()].map(({ text, count, paths }) => ({ text, count, paths: [...paths] }));
  }

  /** Reserves space for a finding. The first one always fits. */
  #reserve(characters: number): boolean {
    if (this.#charactersLeft <= 0) return false;
    this.#charactersLeft -= characters;
    return true;
  }
}
