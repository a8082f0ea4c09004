/** The users that are locked out, as the server groups them: by namespace, then by auth method. Pure. */
import type { Json } from '../../api/call.ts';
import { parseNamespace } from '../../session/namespace.ts';

export type LockedUser = {
  readonly accessor: string;
  /** As the method names the user; for AppRole the id of a role. */
  readonly name: string;
};

type Listed = {
  readonly by_namespace?: readonly {
    readonly namespace_path?: string;
    readonly mount_accessors?: readonly {
      readonly mount_accessor: string;
      readonly alias_identifiers?: readonly string[];
    }[];
  }[];
};

/** Returns the locked users of `namespace`. The server also lists those of descendant namespaces, which must be unlocked there. */
export function lockedUsers(data: Json | undefined, namespace = ''): readonly LockedUser[] {
  const { by_namespace: namespaces = [] } = (data ?? {}) as Listed;
  return namespaces
    .filter(({ namespace_path: path = '' }) => parseNamespace(path) === namespace)
    .flatMap(({ mount_accessors: mounts = [] }) => mounts)
    .flatMap(({ mount_accessor: accessor, alias_identifiers: names = [] }) =>
      names.map((name) => ({ accessor, name })),
    );
}
