/** sys/locked-users: lists the users who are locked out after failed logins, in this namespace and its descendants. */
import { sysLockedUsers, sysLockedUserUnlock } from '@holdfast/api/endpoints/sys-locked-users';
import { lockedUsers } from '../../backends/auth/lockout/locks.ts';
import { type Namespace, namespaceId, namespacePath } from '../../base/namespace.ts';
import { NO_CONTENT } from '../../model/logical/request.ts';
import { mountByAccessorInCluster } from '../../model/mounts/table.ts';
import { isAccessibleNamespace } from '../../model/tokens/owner.ts';
import { systemRoute } from '../kernel/core.ts';

type OfMount = { mount_accessor: string; counts: number; alias_identifiers: readonly string[] | null };

const mostFirst = (a: { readonly counts: number }, b: { readonly counts: number }) => b.counts - a.counts;
const sumOf = (rows: readonly { readonly counts: number }[]) =>
  rows.reduce((sum, row) => sum + row.counts, 0);

export const lockedUsersRoute = systemRoute(sysLockedUsers, {
  read: async ({ tx, env, fields }) => {
    const requestedAccessor = fields.mount_accessor || undefined;
    const own: OfMount[] = [];
    const found = new Map<string, { namespace: Namespace | undefined; mounts: OfMount[] }>([
      [namespaceId(tx.namespace), { namespace: tx.namespace, mounts: own }],
    ]);
    for (const [accessor, users] of await lockedUsers(tx, env.clock.now(), requestedAccessor)) {
      const namespace = (await mountByAccessorInCluster(tx, accessor))?.namespace;
      if (!(await isAccessibleNamespace(tx, namespace))) continue;
      const group = found.getOrInsertComputed(namespaceId(namespace), () => ({ namespace, mounts: [] }));
      group.mounts.push({
        mount_accessor: accessor,
        counts: users.length,
        alias_identifiers: [...users].sort(),
      });
    }
    if (requestedAccessor !== undefined && found.size === 1 && own.length === 0)
      own.push({ mount_accessor: requestedAccessor, counts: 0, alias_identifiers: null });
    const rows = [...found.values()].map(({ namespace, mounts }) => ({
      namespace_id: namespaceId(namespace),
      namespace_path: namespacePath(namespace),
      counts: sumOf(mounts),
      mount_accessors: mounts.sort(mostFirst),
    }));
    return { data: { by_namespace: rows.sort(mostFirst), total: sumOf(rows) } };
  },
});

/** sys/locked-users/<accessor>/unlock/<user>. */
export const unlockRoute = systemRoute(sysLockedUserUnlock, {
  update: async ({ tx, core, fields }) => {
    const { mount_accessor: accessor, alias_identifier: user } = fields;
    if (!(await isAccessibleNamespace(tx, (await mountByAccessorInCluster(tx, accessor))?.namespace)))
      return NO_CONTENT;
    // User names are in lower case, ids of roles may be in any.
    for (const name of new Set([user, user.toLowerCase()])) core.lockout.unlock(tx, accessor, name);
    return NO_CONTENT;
  },
});
