/** The secrets of a KV mount that a scan shows to its caller. */
import type { Context } from '../../../model/logical/context.ts';
import { scanAccess } from '../../../model/logical/scan-access.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import { folderAccess, namedBy } from './listable.ts';

/** `closed` is a folder in which nothing is shown, at any depth. */
export type Shown = { readonly isShown: boolean; readonly closed?: string };

/**
 * Returns a function that decides on the path of a secret below `folder`. In version 2, the rules for `metadata/` also apply to
 * `detailed-metadata/`, which shows the same.
 */
export function shownBelow(
  call: Pick<Context, 'caller' | 'request' | 'mount'>,
  folder: string,
  isDetailed: boolean,
): (path: string) => Shown {
  const { mount } = call;
  const { acl, showsFolder, showsItem } = scanAccess(call);
  const base = mount.path + (backendOf(mount) === 'kv-v2' ? 'metadata/' : '');
  const detailed = (path: string) => `${mount.path}detailed-metadata/${path.slice(base.length)}`;
  // A grant on `detailed-metadata/` needs none on `metadata/`, where only a denial counts.
  const mayList = isDetailed ? (path: string) => showsFolder(detailed(path)) && showsItem(path) : showsFolder;
  const accessTo = folderAccess(mayList, mount, { named: namedBy(acl), typed: folder });
  return (path) => {
    const found = accessTo(path);
    if (found.access === 'closed') return { isShown: false, closed: found.folder };
    const item = base + path;
    return {
      isShown: found.access === 'listable' && showsItem(item) && (!isDetailed || showsItem(detailed(item))),
    };
  };
}
