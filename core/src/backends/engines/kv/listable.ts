/**
 * Determines the folders of a KV mount whose contents a caller could learn with LIST alone, so that a search or scan reveals no
 * more. To list a folder, a caller needs the list capability and must know the folder's name: from listing its parent, from its own
 * policies, or because it typed the name.
 */

import { partitionPoint } from '../../../base/binary-search.ts';
import { foldersAbove } from '../../../base/folders.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import type { Acl } from '../../../model/policy/acl.ts';

/**
 * `listable`: the caller can list the folder. `passage`: it cannot, but may be able to list one below it. `closed`: it cannot
 * know the folder's name.
 */
export type FolderAccess = 'listable' | 'passage' | 'closed';

/** Sorts after every name in a folder. */
export const LAST_CHARACTER = '\u{10FFFF}';

/**
 * Returns whether the caller's policies name a folder, or a path below it, literally. It searches the sorted paths, because a set
 * of all folders would grow with the square of a path's length.
 */
export function namedBy(acl: Acl): (folder: string) => boolean {
  const { exact_paths, glob_paths } = acl.resultant();
  const paths = [...Object.keys(exact_paths), ...Object.keys(glob_paths)].map((path) => `${path}/`).sort();
  return (folder) => {
    const at = partitionPoint(paths, (path) => path < folder);
    return paths[at]?.startsWith(folder) === true;
  };
}

/**
 * Returns a function that gives, for the path of a secret, the access to its folder, or else the topmost folder that is closed.
 * `named` comes from `namedBy`, and `typed` is the path that the caller typed. `mayList` gets the full path of a folder.
 */
export function folderAccess(
  mayList: (path: string) => boolean,
  mount: MountEntry,
  known: { readonly named: (folder: string) => boolean; readonly typed: string },
): (path: string) => { readonly folder: string; readonly access: FolderAccess } {
  const parts = backendOf(mount) === 'kv-v2' ? ['metadata/', '+/'] : [''];
  const base = mount.path + parts[0];
  // `secret/+/team/*` and `+/metadata/team/*` spell out the folder too.
  const bases = parts.flatMap((part) => [mount.path + part, `+/${part}`]);
  const isNamed = (folder: string) => bases.some((one) => known.named(one + folder));
  const decided = new Map<string, FolderAccess>();
  const decide = (folder: string, above: FolderAccess): FolderAccess => {
    const path = base + folder;
    if (above !== 'listable' && !known.typed.startsWith(folder) && !isNamed(folder)) return 'closed';
    return mayList(path) ? 'listable' : 'passage';
  };
  return (path) => {
    let access: FolderAccess = 'passage';
    let folder = '';
    for (folder of foldersAbove(path)) {
      access = decided.get(folder) ?? decide(folder, access);
      decided.set(folder, access);
      if (access === 'closed') break;
    }
    return { folder, access };
  };
}
