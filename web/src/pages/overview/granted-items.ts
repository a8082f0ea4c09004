/** The folders, secrets, roles and keys that a token's rules name in one mount. Pure. */
import type { Json } from '../../api/call.ts';
import { grantedNames, isPattern, usesOf } from '../../api/granted-names.ts';
import { reaches } from '../../api/reach.ts';
import { mountType } from '../../mount-types.ts';
import { collectionsOf, entranceOf } from '../secrets/collections.ts';
import { type GrantedPath, grantedPaths, isFolder, kvRoute, literalPart } from '../secrets/granted-paths.ts';
import { isBuiltIn, type Mount, mountTypeLabel } from '../secrets/mounts.ts';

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
  return collectionsOf(mount, acl).flatMap(
    ({ one, kind = `${mountType(mount.type).label} ${one}`, path, uses, isNested, listRoute, route }) =>
      (listed?.get(path) ?? grantedNames(acl, uses, isNested))
        .map((name) => ({
          mount,
          name,
          kind: isPattern(name) ? `${kind}s` : kind,
          access: [...new Set(usesOf(acl, uses, name).map(({ label }) => label))],
          to: isPattern(name) ? listRoute : route(name, acl),
        }))
        .filter(({ access }) => access.length > 0),
  );
}

/** The engine itself, for a token whose rules reach it but name nothing in it. */
export function engineItems(acl: Json, mount: Mount): readonly GrantedItem[] {
  const to =
    !isBuiltIn(mount.type) && reaches(acl, { path: mount.path }) ? entranceOf(acl, mount) : undefined;
  return to === undefined
    ? []
    : [{ mount, name: '', kind: mountTypeLabel(mount), access: ['Limited access'], to }];
}

export function kvItem(mount: Mount, { path, access }: GrantedPath): GrantedItem {
  return {
    mount,
    name: path,
    kind: isPattern(path) ? 'Matching paths' : isFolder(path) ? 'Folder' : 'Secret',
    access: [access],
    to: kvRoute(mount, literalPart(path)),
  };
}
