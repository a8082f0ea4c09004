/** sys/quotas/lease-count and sys/quotas/lease-count/<name>. */

import { sysQuotasLeaseCount, sysQuotasLeaseCounts } from '@holdfast/api/endpoints/sys-quotas';
import { badRequest } from '../../base/refusal.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { withSubject } from '../../logical/context.ts';
import { NO_CONTENT, type Response } from '../../logical/request.ts';
import { getQuota, quotaKey } from '../../mounts/quotas.ts';
import { omittedScope, scopeOf, shownScope, storeQuota, subjectOfQuota } from './scope.ts';

type Call = SystemContext<typeof sysQuotasLeaseCount>;

const TYPE = 'lease-count';

const COUNTING = 'The leases of this quota are still being counted.';

export const quotasLeaseCountsRoute = systemRoute(sysQuotasLeaseCounts, {
  list: async ({ tx }) => ({ data: { keys: await tx.list(quotaKey(TYPE)) } }),
});

async function read({ core, tx, fields }: Call): Promise<Response> {
  const quota = await getQuota(tx, TYPE, fields.name);
  if (quota === undefined) return {};
  const counter = await core.leaseQuotas.counter(tx.namespace, quota.name);
  return {
    data: { ...shownScope(tx, TYPE, quota), counter: counter ?? null, max_leases: quota.maxLeases },
    ...(counter === undefined && { warnings: [COUNTING] }),
  };
}

async function update(call: Call): Promise<Response> {
  const { core, tx, fields } = call;
  const { name, max_leases: maxLeases = 0 } = fields;
  if (maxLeases <= 0) throw badRequest("'max_leases' is invalid");
  const omitted = await omittedScope(call, TYPE);
  if (omitted !== undefined)
    throw badRequest(
      `a write replaces the whole quota: repeat ${omitted}, or give an empty value to widen it`,
    );
  await storeQuota(core, tx, TYPE, { name, ...(await scopeOf(core, tx, TYPE, fields)), maxLeases });
  return NO_CONTENT;
}

async function remove({ tx, fields }: Call): Promise<Response> {
  tx.delete(quotaKey(TYPE, fields.name));
  return NO_CONTENT;
}

export const quotasLeaseCountRoute = withSubject(
  systemRoute(sysQuotasLeaseCount, { read, update, delete: remove }),
  ({ tx, fields }: Call) => subjectOfQuota(tx, TYPE, fields),
);
