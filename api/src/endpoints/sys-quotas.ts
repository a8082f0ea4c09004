/** sys/quotas: rate limit quotas and lease count quotas. */
import { declareSys, type Field } from '../endpoint.ts';
import { FORWARDED_WRITE } from './placements.ts';

const NAME = {
  type: 'string',
  in: 'path',
  description: 'Name of the quota.',
} as const satisfies Field;

const SCOPE = {
  path: {
    type: 'string',
    default: '',
    description:
      'A child namespace, a mount such as "secret/", a path below it, or a prefix with a trailing "*". Empty applies to all paths.',
  },
  role: {
    type: 'string',
    default: '',
    description: 'Applies only to logins with this role. The path must be an auth mount that has roles.',
  },
  inheritable: {
    type: 'bool',
    description:
      'A quota for a namespace also covers its descendants. By default only a quota with an empty path does.',
  },
} as const satisfies Record<string, Field>;

export const sysQuotasConfig = declareSys({
  path: 'quotas/config',
  synopsis: 'Settings for all rate limits.',
  description: `Shows or sets the paths that are exempt from rate limits, and how refused requests are reported. An
omitted field takes its default: no path is exempt then.`,
  fields: {
    rate_limit_exempt_paths: {
      type: 'list',
      description: 'Path prefixes that are exempt from rate limits, in every namespace.',
    },
    absolute_rate_limit_exempt_paths: {
      type: 'list',
      description: 'Exempt path prefixes that count from the root namespace.',
    },
    enable_rate_limit_audit_logging: {
      type: 'bool',
      default: false,
      description: 'Write requests that a rate limit refused to the audit log.',
    },
    enable_rate_limit_response_headers: {
      type: 'bool',
      default: false,
      description: 'Add rate limit headers to each response.',
    },
  },
  operations: {
    read: { summary: 'Show the rate limit configuration.', access: 'token' },
    update: { summary: 'Set the rate limit configuration.', access: 'token', ...FORWARDED_WRITE },
  },
});

export const sysQuotasRateLimits = declareSys({
  path: 'quotas/rate-limit',
  inNamespaces: true,
  synopsis: 'Lists the rate limits.',
  description: 'Lists the rate limits that were created in this namespace.',
  operations: { list: { summary: 'List the rate limits.', access: 'token' } },
});

export const sysQuotasRateLimit = declareSys({
  path: 'quotas/rate-limit/{name}',
  inNamespaces: true,
  synopsis: 'Shows, sets and deletes a rate limit.',
  description: `Each client may send "rate" requests in an "interval"; more are refused with status 429. Of the
limits of one namespace only the most specific applies. Each server counts separately, and a restart resets the counts.`,
  fields: {
    name: NAME,
    rate: { type: 'any', description: 'Requests that are allowed in an interval; more than 0.' },
    ...SCOPE,
    interval: { type: 'duration', default: '1s', description: 'Time in which requests are counted.' },
    block_interval: {
      type: 'duration',
      default: '0s',
      description: 'How long a client that exceeded the limit is blocked.',
    },
    group_by: {
      type: 'string',
      default: 'ip',
      description:
        'Which requests share a count: "ip", "none" (all of them), "entity_then_ip" or "entity_then_none".',
    },
    secondary_rate: {
      type: 'any',
      description: 'With grouping by entity: the rate for requests that have none. By default it is "rate".',
    },
    type: { type: 'string', description: 'Always "rate-limit".' },
  },
  operations: {
    read: { summary: 'Show a rate limit.', access: 'token' },
    update: { summary: 'Set a rate limit.', access: 'token', status: 204, onPerformanceSecondary: 'forward' },
    delete: { summary: 'Delete a rate limit.', access: 'token', ...FORWARDED_WRITE },
  },
});

export const sysQuotasLeaseCounts = declareSys({
  path: 'quotas/lease-count',
  inNamespaces: true,
  synopsis: 'Lists the lease count quotas.',
  description: 'Lists the lease count quotas that were created in this namespace.',
  operations: { list: { summary: 'List the lease count quotas.', access: 'token' } },
});

export const sysQuotasLeaseCount = declareSys({
  path: 'quotas/lease-count/{name}',
  inNamespaces: true,
  synopsis: 'Shows, sets and deletes a lease count quota.',
  description: `A request that would exceed "max_leases" tokens and dynamic secrets is refused with status 429. Of the
quotas of one namespace only the most specific applies. Existing leases count, and a read shows their number as "counter".
Each cluster of a performance replication set counts its own leases.`,
  fields: {
    name: NAME,
    max_leases: { type: 'int', description: 'Leases that may exist at one time; more than 0.' },
    ...SCOPE,
    type: { type: 'string', description: 'Always "lease-count".' },
  },
  operations: {
    read: { summary: 'Show a lease count quota.', access: 'token' },
    update: { summary: 'Set a lease count quota.', access: 'token', ...FORWARDED_WRITE },
    delete: { summary: 'Delete a lease count quota.', access: 'token', ...FORWARDED_WRITE },
  },
});
