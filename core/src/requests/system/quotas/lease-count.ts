/** sys/quotas/lease-count and sys/quotas/lease-count/<name>. */

import { sysQuotasLeaseCount, sysQuotasLeaseCounts } from '@holdfast/api/endpoints/sys-quotas';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { getQuota, listQuotas, quotaNames } from '../../../model/mounts/quotas.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import {
  deleteQuota,
  omittedScope,
  readWarnings,
  scopeOf,
  shownScope,
  subjectOfQuota,
  writeQuota,
} from './scope.ts';

type Call = SystemContext<typeof sysQuotasLeaseCount>;

const TYPE = 'lease-count';

const COUNTING = 'The leases of this quota are still being counted.';

export const quotasLeaseCountsRoute = systemRoute(sysQuotasLeaseCounts, {
  list: async ({ tx }) => ({ data: { keys: await quotaNames(tx, TYPE) } }),
});

async function read({ core, tx, fields }: Call): Promise<Response> {
  const quota = await getQuota(tx, TYPE, fields.name);
  if (quota === undefined) return {};
  const applies = (await listQuotas(tx, TYPE)).some(({ name }) => name === quota.name);
  const counter = applies ? await core.leaseQuotas.counter(tx.namespace, quota.name) : null;
  return {
    data: { ...shownScope(tx, TYPE, quota), counter: counter ?? null, max_leases: quota.maxLeases },
    warnings: [...(await readWarnings(tx, TYPE, quota)), ...(counter === undefined ? [COUNTING] : [])],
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
  const warnings = await writeQuota(core, tx, TYPE, {
    name,
    ...(await scopeOf(core, tx, TYPE, fields)),
    maxLeases,
  });
  return warnedWith200(warnings);
}

export const quotasLeaseCountRoute = withSubject(
  systemRoute(sysQuotasLeaseCount, {
    read,
    update,
    delete: ({ tx, fields }) => deleteQuota(tx, TYPE, fields.name),
  }),
  (call: Call) => subjectOfQuota(call, TYPE),
);
