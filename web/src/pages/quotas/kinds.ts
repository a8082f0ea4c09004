/** The two types of quota, as their pages show them. */
import type { Endpoint } from '@holdfast/api';
import {
  sysQuotasLeaseCount,
  sysQuotasLeaseCounts,
  sysQuotasRateLimit,
  sysQuotasRateLimits,
} from '@holdfast/api/endpoints/sys-quotas';
import { segmentInUrl } from '../../route-paths.ts';

export type QuotaKind = {
  readonly type: string;
  readonly one: string;
  readonly many: string;
  readonly about: string;
  readonly list: Endpoint;
  readonly item: Endpoint;
  /** The first is required. */
  readonly fields: readonly string[];
};

/** The rates are numbers with a fraction, which the API also takes as text. */
const { rate, secondary_rate: secondaryRate, group_by: groupBy } = sysQuotasRateLimit.fields;

const RATE_LIMIT: QuotaKind = {
  type: 'rate-limit',
  one: 'rate limit',
  many: 'Rate limits',
  about: 'A rate limit refuses the requests of a client that sends too many.',
  list: sysQuotasRateLimits,
  item: {
    ...sysQuotasRateLimit,
    fields: {
      ...sysQuotasRateLimit.fields,
      rate: { ...rate, type: 'string' },
      secondary_rate: { ...secondaryRate, type: 'string' },
      group_by: { ...groupBy, choices: ['ip', 'none', 'entity_then_ip', 'entity_then_none'] },
    },
  },
  fields: ['rate', 'interval', 'path', 'role', 'block_interval', 'group_by', 'secondary_rate', 'inheritable'],
};

const LEASE_COUNT: QuotaKind = {
  type: 'lease-count',
  one: 'lease count quota',
  many: 'Lease counts',
  about: 'A lease count quota refuses new tokens and dynamic secrets while too many exist.',
  list: sysQuotasLeaseCounts,
  item: sysQuotasLeaseCount,
  fields: ['max_leases', 'path', 'role', 'inheritable'],
};

export const QUOTA_KINDS: readonly QuotaKind[] = [RATE_LIMIT, LEASE_COUNT];

export function quotaKind(tab: string): QuotaKind {
  return tab === LEASE_COUNT.type ? LEASE_COUNT : RATE_LIMIT;
}

export function quotasRoute(kind: QuotaKind): string {
  return kind === RATE_LIMIT ? '/quotas' : `/quotas/${kind.type}`;
}

export function quotaRoute({ type }: QuotaKind, name: string): string {
  return `/quotas/${type}/edit/${segmentInUrl(name)}`;
}
