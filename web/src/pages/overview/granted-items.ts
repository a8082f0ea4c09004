/**
 * Lists the folders, secrets, roles and keys that a token's ACL rules name in one mount, for the cards of the overview page. A
 * collection is one kind of named item in a mount, such as its roles, and `uses` are the operations on such an item. Pure.
 */
import type { Json } from '../../api/call.ts';
import { grantedNames, isPattern, usesOf } from '../../api/granted-names.ts';
import { reaches } from '../../api/reach.ts';
import { mountType } from '../../mount-types.ts';
import { collectionsOf, landingRouteOf } from '../secrets/collections.ts';
import { type GrantedPath, grantedPaths, isFolder, kvRoute, literalPart } from '../secrets/granted-paths.ts';
import { isBuiltIn, type Mount, mountTypeLabel } from '../secrets/mounts.ts';

export type GrantedItem = {
  readonly mount: Mount;
  /** The item's name, or a pattern if the rule has wildcards. */
  readonly name: string;
  readonly kind: string;
  /** What the token can do with it. */
  readonly access: readonly string[];
  readonly to: string;
};

/**
 * Returns the items that the token can use in `mount`. `listed` maps the API paths of some collections to all their names, which
 * then replace the patterns from the rules.
 */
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

/**
 * Returns one item for the engine itself, for a token whose rules give access to it but name nothing in it. Empty if the token
 * has no access.
 */
export function engineItems(acl: Json, mount: Mount): readonly GrantedItem[] {
  const to =
    !isBuiltIn(mount.type) && reaches(acl, { path: mount.path }) ? landingRouteOf(acl, mount) : undefined;
  return to === undefined
    ? []
    : [{ mount, name: '', kind: mountTypeLabel(mount), access: ['Limited access'], to }];
}

/** Converts a granted path of a KV mount into an item. */
export function kvItem(mount: Mount, { path, access }: GrantedPath): GrantedItem {
  return {
    mount,
    name: path,
    kind: isPattern(path) ? 'Matching paths' : isFolder(path) ? 'Folder' : 'Secret',
    access: [access],
    to: kvRoute(mount, literalPart(path)),
  };
}
