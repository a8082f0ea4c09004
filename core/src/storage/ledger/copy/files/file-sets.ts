/**
 * The files of a checkpoint, by the names under which they are sent (docs/formats/frames.md). A name from a peer never becomes a
 * path unless it has one of these forms.
 *
 *   data/<name>                 a file of the table with the replicated entries
 *   pages-<class>               the pages of the Merkle index
 *   directory-<class>-<depth>   their directory, as it is in memory
 *
 * A copy for a member of a Raft cluster has the files of a generation under their own names (docs/formats/embedded-store.md).
 */
import { Fault } from '../../../../base/refusal.ts';
import type { ReplicatedClass } from '../../integrity/scan.ts';
import { ENTRY_BYTES } from '../../merkle/trie.ts';
import { DEPTH_MAX, Directory } from '../../pages/directory.ts';
import type { CheckpointFile } from '../by-files.ts';

export type ReceivedIndex = { readonly directory: Directory; readonly pagesBytes: number };

/** Where a file goes: to a path within the generation's folder, or into memory. */
export type Target = CheckpointFile & ({ readonly path: string } | { readonly directory: Directory });

export type CopyPlan = {
  readonly targets: readonly Target[];
  readonly index: Readonly<Record<ReplicatedClass, ReceivedIndex>>;
};

const TABLE_FILE = /^data\/[A-Za-z0-9][A-Za-z0-9-]*(\.[a-z]+)?$/;
const OWN_FILE = /^own\/[A-Za-z0-9][A-Za-z0-9-]*(\.[a-z]+)?$/;
const GENERATION_FILE = /^(state|synced|index|wal-\d{8,15}|pages-(shared|local)-\d{1,15})$/;

export function tableFileName(name: string): string {
  return `data/${name}`;
}

export function pagesName(keyClass: ReplicatedClass): string {
  return `pages-${keyClass}`;
}

export function directoryName(keyClass: ReplicatedClass, depth: number): string {
  return `directory-${keyClass}-${depth}`;
}

/** In the secondary's folder. The files that it writes itself count from 1. */
export function receivedPagesName(keyClass: ReplicatedClass): string {
  return `${pagesName(keyClass)}-0`;
}

/** Throws Fault unless `files` are those of a checkpoint. */
export function planOf(files: readonly CheckpointFile[]): CopyPlan {
  const sizes = new Map(files.map(({ name, bytes }) => [name, bytes]));
  if (sizes.size !== files.length) throw invalid('a name is repeated');
  const known = new Map<string, { readonly path: string } | { readonly directory: Directory }>();
  const indexOf = (keyClass: ReplicatedClass): ReceivedIndex => {
    const pagesBytes = sizes.get(pagesName(keyClass));
    if (pagesBytes === undefined) throw invalid('the index pages are missing');
    const directory = directoryAmong(sizes, keyClass, pagesBytes);
    known.set(pagesName(keyClass), { path: receivedPagesName(keyClass) });
    known.set(directoryName(keyClass, directory.depth), { directory });
    return { directory, pagesBytes };
  };
  const index = { shared: indexOf('shared'), local: indexOf('local') };
  const targets = files.map((file): Target => {
    const place = TABLE_FILE.test(file.name) ? { path: file.name } : known.get(file.name);
    if (place === undefined) throw invalid('a name is not allowed');
    return { ...file, ...place };
  });
  return { targets, index };
}

/** Throws Fault unless `files` can be those of a member's generation. */
export function memberTargetsOf(files: readonly CheckpointFile[]): readonly Target[] {
  const refused = (why: string) => invalid(why, "the other node's");
  const names = new Set(files.map(({ name }) => name));
  if (names.size !== files.length) throw refused('a name is repeated');
  if (!names.has('state') || !names.has('synced')) throw refused('the checkpoint is missing');
  return files.map(({ name, bytes }) => {
    if (![TABLE_FILE, OWN_FILE, GENERATION_FILE].some((form) => form.test(name)))
      throw refused('a name is not allowed');
    if (!Number.isSafeInteger(bytes) || bytes < 0) throw refused('a size is not allowed');
    return { name, bytes, path: name };
  });
}

/** Its memory is bounded by the size of the pages, for which the disk has room. */
function directoryAmong(
  sizes: ReadonlyMap<string, number>,
  keyClass: ReplicatedClass,
  pagesBytes: number,
): Directory {
  const depthMax = Math.min(DEPTH_MAX, Directory.depthFor(pagesBytes / ENTRY_BYTES) + 1);
  for (let depth = 0; depth <= depthMax; depth++) {
    const bytes = sizes.get(directoryName(keyClass, depth));
    if (bytes === undefined) continue;
    const directory = new Directory(depth);
    if (bytes === directory.bytes.length) return directory;
  }
  throw invalid('the index directory is missing, or has the wrong size');
}

function invalid(why: string, whose = "the primary's"): Fault {
  return new Fault(`${whose} list of files is invalid: ${why}`);
}
