/** sys/leases: the leases whose engines could not revoke them, their count, and tidying. */
import { sysLeases, sysLeasesCount, sysLeasesTidy } from '@holdfast/api/endpoints/sys-leases';
import { namespacePath, relativeTo } from '../../base/namespace.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest, notFound } from '../../base/refusal.ts';
import { mountOfLease, type SecretLease } from '../../model/leases/lease.ts';
import { irrevocableLeases } from '../../model/leases/list.ts';
import { startTidy } from '../../model/leases/tidy.ts';
import { scanAccess } from '../../model/logical/scan-access.ts';
import { type SystemContext, systemRoute } from '../kernel/core.ts';

/** A lease as sys/leases lists it. */
export type ListedLease = { readonly lease_id: string; readonly mount_id: string; readonly error: string };

/** Vault's own limit. */
export const LEASES_MAX = 10_000;

/** Up to `limit` leases of `type`, which must be `irrevocable`; every other type is 404 as in Vault. */
export async function leasesOfType(
  context: SystemContext<typeof sysLeasesCount>,
  limit: number,
): Promise<readonly ListedLease[]> {
  const { type, include_child_namespaces: withDescendants } = context.fields;
  if (type?.toLowerCase() !== 'irrevocable') throw notFound();
  const { tx, request, env } = context;
  const { showsItem } = scanAccess(context);
  // A descendant namespace in which the same request is denied is left out.
  const isShown = (lease: SecretLease) =>
    showsItem(relativeTo(tx.namespace, namespacePath(lease.namespace)) + request.path);
  const leases: ListedLease[] = [];
  for (const lease of await irrevocableLeases(tx, limit, withDescendants, paceOf(env), isShown)) {
    const mount = await mountOfLease(context.tx, lease);
    const error = lease.revokeError ?? '';
    leases.push({ lease_id: relativeTo(lease.namespace, lease.id), mount_id: mount?.accessor ?? '', error });
  }
  return leases;
}

function limitOf(text: string | undefined): number {
  if (text === undefined || text === '' || text.toLowerCase() === 'none') return LEASES_MAX;
  if (!/^[+-]?\d+$/.test(text))
    throw badRequest(`invalid 'limit' provided: ${JSON.stringify(text)} is not a number`);
  if (Number(text) < 1) throw badRequest("limit must be 'none' or a positive integer");
  return Math.min(Number(text), LEASES_MAX);
}

export const leasesRoute = systemRoute(sysLeases, {
  async read(context) {
    const leases = await leasesOfType(context, limitOf(context.fields.limit));
    return { data: { lease_count: leases.length, leases } };
  },
});

/** sys/leases/count: how many leases each mount has that could not be revoked. */
export const leasesCountRoute = systemRoute(sysLeasesCount, {
  async read(context) {
    const counts: Record<string, number> = {};
    const leases = await leasesOfType(context, LEASES_MAX);
    for (const { mount_id } of leases) counts[mount_id] = (counts[mount_id] ?? 0) + 1;
    return { data: { lease_count: leases.length, counts } };
  },
});

/** sys/leases/tidy: requests a background scan of the lease indexes. */
export const leasesTidyRoute = systemRoute(sysLeasesTidy, {
  update: ({ tx }) => startTidy(tx),
});
