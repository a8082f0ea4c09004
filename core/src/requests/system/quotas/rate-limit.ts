/** sys/quotas/rate-limit and sys/quotas/rate-limit/<name>. */

import { sysQuotasRateLimit, sysQuotasRateLimits } from '@holdfast/api/endpoints/sys-quotas';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { rowsOf, SAME, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { quoted } from '../../../model/mounts/mount-path.ts';
import { type Grouping, getQuota, quotaNames, type RateLimit } from '../../../model/mounts/quotas.ts';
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

type Call = SystemContext<typeof sysQuotasRateLimit>;

const TYPE = 'rate-limit';

const GROUPINGS: readonly Grouping[] = ['ip', 'none', 'entity_then_ip', 'entity_then_none'];

const field = rowsOf(sysQuotasRateLimit.fields);

export const RATE_FIELDS = {
  rate: field('rate', { default: 0, parse: numberOf }),
  intervalMs: field('interval', { vault: SAME, parse: (ms) => ms || 1000 }),
  blockMs: field('block_interval', { vault: SAME }),
};

export const quotasRateLimitsRoute = systemRoute(sysQuotasRateLimits, {
  list: async ({ tx }) => ({ data: { keys: await quotaNames(tx, TYPE) } }),
});

async function read({ tx, fields }: Call): Promise<Response> {
  const quota = await getQuota(tx, TYPE, fields.name);
  if (quota === undefined) return {};
  return {
    data: {
      ...shownScope(tx, TYPE, quota),
      ...shownFields(RATE_FIELDS, quota, (ms) => ms / 1000),
      group_by: quota.groupBy ?? 'ip',
      secondary_rate: quota.secondaryRate ?? 0,
    },
    warnings: await readWarnings(tx, TYPE, quota),
  };
}

async function update(call: Call): Promise<Response> {
  const { core, tx, fields } = call;
  const limit = withGiven(RATE_FIELDS, undefined, { fields });
  if (!(limit.rate > 0)) throw badRequest("'rate' is invalid");
  if (limit.intervalMs < 0) throw badRequest("'interval' is invalid");
  if (limit.blockMs < 0) throw badRequest("'block' is invalid");
  const grouping = groupingOf(fields, limit.rate);
  const scope = await scopeOf(core, tx, TYPE, fields);
  // A write that omits the quota's path or role widens it. That is only a warning, because earlier releases accepted such a
  // write.
  const omitted = await omittedScope(call, TYPE);
  const warnings = await writeQuota(core, tx, TYPE, { name: fields.name, ...scope, ...limit, ...grouping });
  if (omitted === undefined) return warnedWith200(warnings);
  return {
    status: 200,
    warnings: [...warnings, `A write replaces the whole quota, so it is no longer limited to ${omitted}.`],
  };
}

/** Returns NaN for anything but a finite number. */
function numberOf(value: unknown): number {
  const number = Number(typeof value === 'string' ? value.trim() || Number.NaN : value);
  return Number.isFinite(number) ? number : Number.NaN;
}

function groupingOf(fields: Call['fields'], rate: number): Pick<RateLimit, 'groupBy' | 'secondaryRate'> {
  const groupBy = GROUPINGS.find((one) => one === (fields.group_by || 'ip'));
  if (groupBy === undefined) throw badRequest(`invalid grouping mode ${quoted(fields.group_by)}`);
  const secondary = numberOf(fields.secondary_rate || 0);
  if (groupBy === 'ip' || groupBy === 'none') {
    if (secondary !== 0) throw badRequest('secondary rate is only valid when using entity-based grouping');
    return groupBy === 'ip' ? {} : { groupBy };
  }
  if (!(secondary >= 0)) throw badRequest("'secondary_rate' is invalid");
  return { groupBy, secondaryRate: secondary || rate };
}

export const quotasRateLimitRoute = withSubject(
  systemRoute(sysQuotasRateLimit, {
    read,
    update,
    delete: ({ tx, fields }) => deleteQuota(tx, TYPE, fields.name),
  }),
  (call: Call) => subjectOfQuota(call, TYPE),
);
