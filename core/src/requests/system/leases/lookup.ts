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
import { isRetained, type Lease, renewalRefusal } from '../../../model/leases/lease.ts';
import { listLeases } from '../../../model/leases/list.ts';
import { getLease } from '../../../model/leases/lookup.ts';
import { storedLeaseId } from '../../../model/leases/resolve-id.ts';
import { listResponse } from '../../../model/logical/page.ts';
import type { Response } from '../../../model/logical/request.ts';
import { type SystemContext, systemRoute, tokenDeps } from '../../kernel/core.ts';

/** A request that names a lease in its body or its path. */
export type LeaseCall = Pick<SystemContext, 'tx'> & {
  readonly fields: { readonly lease_id: string | undefined; readonly url_lease_id?: string };
};

export function leaseIdOf({ tx, fields }: LeaseCall): Promise<string> {
  const id = fields.lease_id || fields.url_lease_id || '';
  if (id === '') throw badRequest('lease_id must be specified');
  return storedLeaseId(tx, id);
}

async function show(context: SystemContext<typeof sysLeasesLookup>): Promise<Response> {
  const lease = await getLease(context.tx, tokenDeps(context.core), await leaseIdOf(context));
  if (lease === undefined) throw badRequest('invalid lease');
  const now = context.env.clock.now();
  const grace = lease.graceEnd === lease.expireTime ? undefined : lease.graceEnd;
  const error = lease.kind === 'secret' ? lease.revokeError : undefined;
  return {
    data: {
      id: context.fields.lease_id,
      ...shownTimes(lease),
      renewable: renewalRefusal(lease, now) === undefined && !(await isRetained(context.tx, lease)),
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
