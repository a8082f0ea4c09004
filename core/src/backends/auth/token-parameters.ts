/** The token_* settings that auth methods keep for each user or role. */

import { inRanges, isTokenRange, shortRange } from '../../base/cidr.ts';
import { badRequest, permissionDenied } from '../../base/refusal.ts';
import { stepMeter } from '../../base/step-meter.ts';
import { seconds } from '../../base/time.ts';
import { parseCustomMetadata } from '../../model/logical/custom-metadata.ts';
import { checkDuration } from '../../model/logical/duration.ts';
import type { Grant, Request } from '../../model/logical/request.ts';

export type TokenParameters = {
  /** ms; 0 leaves it to the mount or the system. */
  readonly ttlMs: number;
  readonly maxTtlMs: number;
  readonly explicitMaxTtlMs: number;
  readonly periodMs: number;
  readonly policies: readonly string[];
  readonly noDefaultPolicy: boolean;
  readonly boundCidrs: readonly string[];
  /** Absent until it is given, so that a role reads as in Vault. */
  readonly isIpBound?: boolean;
  /** 0 sets no limit. */
  readonly numUses: number;
  readonly type: Grant['type'];
  /** Absent when empty. */
  readonly aliasCustomMetadata?: Grant['metadata'];
};

/** The token fields of a request. An undefined field keeps the stored value. */
export type GivenTokenFields = {
  readonly token_ttl?: number | undefined;
  readonly token_max_ttl?: number | undefined;
  readonly token_explicit_max_ttl?: number | undefined;
  readonly token_period?: number | undefined;
  readonly token_policies?: readonly string[] | undefined;
  readonly token_no_default_policy?: boolean | undefined;
  readonly token_bound_cidrs?: readonly string[] | undefined;
  readonly token_strictly_bind_ip?: boolean | undefined;
  readonly token_num_uses?: number | undefined;
  readonly token_type?: string | undefined;
  readonly alias_metadata?: Grant['metadata'] | undefined;
};

export const NO_PARAMETERS: TokenParameters = {
  ttlMs: 0,
  maxTtlMs: 0,
  explicitMaxTtlMs: 0,
  periodMs: 0,
  policies: [],
  noDefaultPolicy: false,
  boundCidrs: [],
  numUses: 0,
  type: 'default',
};

const TYPES: ReadonlyMap<string, Grant['type']> = new Map<string, Grant['type']>([
  ['', 'default'],
  ['default', 'default'],
  ['service', 'service'],
  ['batch', 'batch'],
  ['default-service', 'default-service'],
  ['default-batch', 'default-batch'],
]);

/** Returns `before` updated with the given fields. Throws Refusal 400 with Vault's message for invalid values. */
export function withTokenFields(before: TokenParameters, given: GivenTokenFields): TokenParameters {
  const type = given.token_type === undefined ? before.type : TYPES.get(given.token_type);
  if (type === undefined) throw badRequest(`invalid 'token_type' value "${given.token_type}"`);
  const custom = given.alias_metadata ?? before.aliasCustomMetadata ?? {};
  const isIpBound = given.token_strictly_bind_ip ?? before.isIpBound;
  const after: TokenParameters = {
    ttlMs: given.token_ttl ?? before.ttlMs,
    maxTtlMs: given.token_max_ttl ?? before.maxTtlMs,
    explicitMaxTtlMs: given.token_explicit_max_ttl ?? before.explicitMaxTtlMs,
    periodMs: given.token_period ?? before.periodMs,
    policies: given.token_policies ?? before.policies,
    noDefaultPolicy: given.token_no_default_policy ?? before.noDefaultPolicy,
    boundCidrs: given.token_bound_cidrs?.map(shortRange) ?? before.boundCidrs,
    numUses: given.token_num_uses ?? before.numUses,
    type,
    ...(isIpBound !== undefined && { isIpBound }),
    ...(Object.keys(custom).length > 0 && { aliasCustomMetadata: parseCustomMetadata(custom, false) }),
  };
  check(after);
  return after;
}

/** Who asks for a login. */
export type Client = Pick<Request, 'remoteAddress' | 'charge'>;

/** Throws Refusal 403 for a login from an address that its token could not be used from. */
export function checkBoundCidrs({ boundCidrs }: TokenParameters, { remoteAddress, charge }: Client): void {
  if (boundCidrs.length > 0 && !inRanges(remoteAddress, boundCidrs, stepMeter(charge)))
    throw permissionDenied();
}

function check(parameters: TokenParameters): void {
  const { ttlMs, maxTtlMs, explicitMaxTtlMs, periodMs, numUses, boundCidrs, type } = parameters;
  checkDuration('token_ttl', ttlMs);
  checkDuration('token_max_ttl', maxTtlMs);
  checkDuration('token_explicit_max_ttl', explicitMaxTtlMs);
  checkDuration('token_period', periodMs);
  if (numUses < 0) throw badRequest("'token_num_uses' cannot be negative");
  if (ttlMs > 0 && maxTtlMs > 0 && ttlMs > maxTtlMs) {
    throw badRequest("'token_ttl' cannot be greater than 'token_max_ttl'");
  }
  if (type === 'batch' || type === 'default-batch') {
    const cannot = "'token_type' cannot be 'batch' or 'default_batch' when set to generate";
    if (periodMs !== 0) throw badRequest(`${cannot} periodic tokens`);
    if (numUses !== 0) throw badRequest(`${cannot} tokens with limited use count`);
  }
  if (parameters.isIpBound && boundCidrs.length > 0)
    throw badRequest("'token_strictly_bind_ip' conflicts with 'token_bound_cidrs'; set only one");
  for (const cidr of boundCidrs) {
    if (!isTokenRange(cidr)) throw badRequest(`Unable to convert "${cidr}" to an address or address range`);
  }
}

/** Formats the parameters for a read of a user or role, with durations in seconds. */
export function shownTokenFields(parameters: TokenParameters): Readonly<Record<string, unknown>> {
  return {
    ...(parameters.aliasCustomMetadata && { alias_metadata: parameters.aliasCustomMetadata }),
    token_bound_cidrs: parameters.boundCidrs,
    token_explicit_max_ttl: seconds(parameters.explicitMaxTtlMs),
    token_max_ttl: seconds(parameters.maxTtlMs),
    token_no_default_policy: parameters.noDefaultPolicy,
    token_num_uses: parameters.numUses,
    token_period: seconds(parameters.periodMs),
    token_policies: parameters.policies,
    ...(parameters.isIpBound !== undefined && { token_strictly_bind_ip: parameters.isIpBound }),
    token_ttl: seconds(parameters.ttlMs),
    token_type: parameters.type,
  };
}
