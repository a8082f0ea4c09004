/**
 * The folders of a kv mount whose names a caller could learn with LIST alone. Listing a folder takes the capability and the
 * folder's name. A caller knows the name from the list above it, from its own policies, or because it typed it.
 */
import { foldersAbove } from '../../../base/folders.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import type { Acl } from '../../../model/policy/acl.ts';

/** `passage`: the folder cannot be listed, but one below it may be. */
export type FolderAccess = 'listable' | 'passage' | 'closed';

/** The paths that the caller's rules spell out, and all above them. */
export function namedBy(acl: Acl): ReadonlySet<string> {
  const { exact_paths, glob_paths } = acl.resultant();
  return new Set(Object.keys({ ...exact_paths, ...glob_paths }).flatMap((path) => foldersAbove(`${path}/`)));
}

/** Gives, for the path of a secret, the access to its folder, or the topmost folder that is closed. */
export function folderAccess(
  acl: Acl,
  mount: MountEntry,
  known: { readonly named: ReadonlySet<string>; readonly typed: string },
): (path: string) => { readonly folder: string; readonly access: FolderAccess } {
  const parts = backendOf(mount) === 'kv-v2' ? ['metadata/', '+/'] : [''];
  const base = mount.path + parts[0];
  // `secret/+/team/*` and `+/metadata/team/*` spell out the folder too.
  const bases = parts.flatMap((part) => [mount.path + part, `+/${part}`]);
  const isNamed = (folder: string) => bases.some((one) => known.named.has(one + folder));
  const decided = new Map<string, FolderAccess>();
  const decide = (folder: string, above: FolderAccess): FolderAccess => {
    const path = base + folder;
    if (above !== 'listable' && !known.typed.startsWith(folder) && !isNamed(folder)) return 'closed';
    return acl.decide({ operation: 'list', path, body: {}, wrapTtlMs: undefined }).allowed
      ? 'listable'
      : 'passage';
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
