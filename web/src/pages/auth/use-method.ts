/**
 * An auth method as its pages need it: its mount, the UI's description of its type, and the lists, settings and login that the
 * type's endpoints declare.
 */
import { type Declared, type DeclaredList, folderOf, nounOf } from '../../declared.ts';
import { authName, type MountType, mountType } from '../../mount-types.ts';
import { authMountRoute, entryRoute } from '../../route-paths.ts';
import { useDeclared } from '../../use-declared.ts';
import { type Collection, collectionsOf } from '../secrets/collections.ts';
import type { Mount } from '../secrets/mounts.ts';
import { useMount } from '../secrets/use-mount.ts';

export type Method = {
  readonly mount: Mount;
  readonly type: MountType;
  readonly declared: Declared;
};

/** Loads the auth method at `path` (below auth/, with its trailing slash), with the endpoint declarations of its type. */
export function useMethod(path: string): { readonly method: Method | undefined; readonly error: unknown } {
  const { mount, error } = useMount(`auth/${path}`);
  const { declared, error: missing } = useDeclared(mount && authName(mount.type));
  return {
    method:
      mount === undefined || declared === undefined
        ? undefined
        : { mount: { ...mount, path }, type: mountType(authName(mount.type)), declared },
    error: error ?? missing,
  };
}

/**
 * Returns the collection (API path, routes and operations) for a list of the method. Most lists have no operations besides their
 * settings, and get a default one.
 */
export function collectionOf({ mount }: Method, list: DeclaredList): Collection {
  const path = `auth/${mount.path}${folderOf(list.item.path)}/`;
  return (
    collectionsOf({ ...mount, path: `auth/${mount.path}` }).find((known) => known.path === path) ?? {
      one: nounOf(list.path).one,
      path,
      uses: [],
      listRoute: authMountRoute(mount.path, list.path),
      route: (name) => entryRoute(mount.path, list.path, name),
    }
  );
}
