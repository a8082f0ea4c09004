/**
 * sys/leases/lookup: shows one lease, or lists the leases below a prefix. `grace_until` is shown while a failover keeps a lease
 * alive beyond its expiry. A retained lease, whose mount or namespace is missing on this cluster, cannot be renewed.
 */

import { sysLeasesLookup, sysLeasesLookupPrefix } from '@holdfast/api/endpoints/sys-leases';
import { displayTime } from '../../../base/as-migrated.ts';
import { relativeTo } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { rfc3339, secondsLeft } from '../../../base/time.ts';
import { leaseAfterFailover } from '../../../model/leases/grace.ts';
import { getLease, isRetained, type Lease, renewalRefusal } from '../../../model/leases/lease.ts';
import { listLeases } from '../../../model/leases/list.ts';
import { storedLeaseId } from '../../../model/leases/resolve-id.ts';
import { listResponse } from '../../../model/logical/page.ts';
import type { Response } from '../../../model/logical/request.ts';
import { type SystemContext, systemRoute, tokenDeps } from '../../kernel/core.ts';

async function show(context: SystemContext<typeof sysLeasesLookup>): Promise<Response> {
  const id = context.fields.lease_id ?? '';
  if (id === '') throw badRequest('lease_id must be specified');
  const deps = tokenDeps(context.core);
  const stored = await getLease(context.tx, deps, await storedLeaseId(context.tx, id));
  if (stored === undefined) throw badRequest('invalid lease');
  const now = context.env.clock.now();
  const { assumed: lease, graceEnd: end } = await leaseAfterFailover(context.tx, stored, now, deps);
  const grace = end === lease.expireTime ? undefined : end;
  const error = lease.kind === 'secret' ? lease.revokeError : undefined;
  return {
    data: {
      id,
      ...shownTimes(lease),
      renewable: renewalRefusal(lease, now, grace) === undefined && !(await isRetained(context.tx, lease)),
      ttl: secondsLeft(lease.expireTime - now),
      path: relativeTo(context.tx.namespace, lease.path),
      ...(grace !== undefined && { grace_until: rfc3339(grace) }),
      ...(error !== undefined && { revoke_error: error }),
    },
  };
}

function shownTimes(lease: Lease) {
  const isAuth = lease.kind === 'auth';
  return {
    issue_time: isAuth ? displayTime(lease.token, 'creationTime') : displayTime(lease, 'issueTime'),
    expire_time: displayTime(isAuth ? lease.token : lease, 'expireTime'),
    last_renewal:
      (isAuth ? displayTime(lease.token, 'lastRenewalTime') : displayTime(lease, 'lastRenewal')) ?? null,
  };
}

async function list(context: SystemContext, prefix: string): Promise<Response> {
  return listResponse(await listLeases(context.tx, prefix, paceOf(context.env)));
}

export const leasesLookupRoute = systemRoute(sysLeasesLookup, {
  update: show,
  list: (context) => list(context, ''),
});
export const leasesLookupPrefixRoute = systemRoute(sysLeasesLookupPrefix, {
  list: (context) => list(context, context.fields.prefix),
});
