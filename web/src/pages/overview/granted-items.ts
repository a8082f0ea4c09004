/** The folders, secrets, roles and keys that a token's rules name in one engine. Pure. */
import type { Json } from '../../api/call.ts';
import { grantedNames, isPattern, usesOf } from '../../api/granted-names.ts';
import { mountType } from '../../mount-types.ts';
import { collectionsOf } from '../secrets/collections.ts';
import { type GrantedPath, grantedPaths, isFolder, literalPart, placeOf } from '../secrets/granted-paths.ts';
import type { Mount } from '../secrets/mounts.ts';

export type GrantedItem = {
  readonly mount: Mount;
  /** It may be a pattern. */
  readonly name: string;
  readonly kind: string;
  /** What the token can do with it. */
  readonly access: readonly string[];
  readonly to: string;
};

/** `listed` has all names of some collections, by their paths. They replace the patterns. */
export function grantedItems(
  acl: Json,
  mount: Mount,
  listed?: ReadonlyMap<string, readonly string[]>,
): readonly GrantedItem[] {
  if (mount.type === 'kv') return grantedPaths(acl, mount).map((granted) => kvItem(mount, granted));
  return collectionsOf(mount).flatMap(({ one, path, uses, isNested, listPlace, place }) =>
    (listed?.get(path) ?? grantedNames(acl, uses, isNested))
      .map((name) => ({
        mount,
        name,
        kind: `${mountType(mount.type).label} ${one}${isPattern(name) ? 's' : ''}`,
        access: [...new Set(usesOf(acl, uses, name).map(({ label }) => label))],
        to: isPattern(name) ? listPlace : place(name, acl),
      }))
      .filter(({ access }) => access.length > 0),
  );
}

export function kvItem(mount: Mount, { path, access }: GrantedPath): GrantedItem {
  return {
    mount,
    name: path,
    kind: isPattern(path) ? 'Matching paths' : isFolder(path) ? 'Folder' : 'Secret',
    access: [access],
    to: placeOf(mount, literalPart(path)),
  };
}
