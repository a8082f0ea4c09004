/**
 * Assigns each entry of a Vault or OpenBao snapshot to the converter section with the longest matching prefix, and finds the
 * entries that no section claims. A section is a group of entries that one function converts. Its `entries` is a key, a folder
 * with a trailing slash, or '' for the whole mount.
 */

import type { Bytes } from '../../base/bytes.ts';
import { foldersAbove } from '../../base/folders.ts';
import { keyAfter, prefixEnd } from '../../storage/engine/engine.ts';
import type { Section } from '../contract/converter.ts';
import type { ConvertedSource } from './conversion.ts';

export type SourceEntry = { readonly key: string; value(): Bytes };

export class Claims {
  readonly #source: ConvertedSource;
  readonly #prefix: string;
  readonly #borders: ReadonlySet<string>;
  readonly #claimed: ReadonlySet<string>;

  /** `sections` are those of all mounts with this `prefix`. `borders` are the prefixes of all mounts and namespaces. */
  constructor(
    source: ConvertedSource,
    prefix: string,
    sections: readonly Section[],
    borders: ReadonlySet<string>,
  ) {
    this.#source = source;
    this.#prefix = prefix;
    this.#borders = borders;
    this.#claimed = new Set(sections.map(({ entries }) => prefix + entries));
  }

  /** Yields the entries that belong to a section, in key order. */
  *entriesOf({ entries }: Section): Generator<SourceEntry> {
    const key = this.#prefix + entries;
    if (entries === '' || entries.endsWith('/')) return yield* this.#below(key);
    const [first] = this.#source.scan(key);
    if (first?.key === key) yield first;
  }

  /** Each unclaimed entry or folder that is directly in a known folder, as that folder and its name. */
  *unclaimed(otherFolders: readonly string[]): Generator<readonly [folder: string, name: string]> {
    if (this.#claimed.has(this.#prefix)) return;
    const known = new Set([this.#prefix, ...this.#claimed, ...otherFolders].flatMap(foldersAbove));
    for (let [entry] = this.#below(this.#prefix); entry !== undefined;) {
      const folders = foldersAbove(entry.key);
      const parent = folders.findLast((folder) => known.has(folder)) ?? '';
      const unknown = folders.find((folder) => !known.has(folder));
      yield [parent, (unknown ?? entry.key).slice(parent.length)];
      [entry] = this.#below(this.#prefix, unknown === undefined ? keyAfter(entry.key) : prefixEnd(unknown));
    }
  }

  /** Yields the entries below `folder`, except those that a longer prefix claims. */
  *#below(folder: string, first = folder): Generator<SourceEntry> {
    for (let from: string | undefined = first; from !== undefined;) {
      const entries: Iterable<SourceEntry> = this.#source.scan(folder, from);
      from = undefined;
      for (const entry of entries) {
        const inner = this.#claimedFolder(entry.key, folder.length);
        if (inner !== undefined) {
          from = prefixEnd(inner);
          break;
        }
        if (entry.key === folder || !this.#claimed.has(entry.key)) yield entry;
      }
    }
  }

  #claimedFolder(key: string, start: number): string | undefined {
    for (let slash = key.indexOf('/', start); slash >= 0; slash = key.indexOf('/', slash + 1)) {
      const folder = key.slice(0, slash + 1);
      if (this.#claimed.has(folder) || this.#borders.has(folder)) return folder;
    }
    return undefined;
  }
}
