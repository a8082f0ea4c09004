/** The token_* settings that auth methods keep for each user or role. */

import type { ValueOf } from '@holdfast/api';
import { TOKEN_FIELDS } from '@holdfast/api/endpoints/token-fields';
import { inRanges, isTokenRange, shortRange } from '../../base/cidr.ts';
import { badRequest, permissionDenied } from '../../base/refusal.ts';
import { stepMeter } from '../../base/step-meter.ts';
import { parseCustomMetadata } from '../../model/logical/custom-metadata.ts';
import { checkDuration } from '../../model/logical/duration.ts';
import {
  defaultsOf,
  type Entry,
  rowsOf,
  SAME,
  shownFields,
  withGiven,
} from '../../model/logical/field-table.ts';
import type { Grant, Json, Request } from '../../model/logical/request.ts';

const field = rowsOf(TOKEN_FIELDS);

export const TOKEN_PARAMETERS = {
  /** 0 leaves it to the mount or the system. */
  ttlMs: field('token_ttl', { vault: SAME }),
  maxTtlMs: field('token_max_ttl', { vault: SAME }),
  explicitMaxTtlMs: field('token_explicit_max_ttl', { vault: SAME }),
  periodMs: field('token_period', { vault: SAME }),
  policies: field('token_policies', { vault: SAME }),
  noDefaultPolicy: field('token_no_default_policy', { vault: SAME }),
  boundCidrs: field('token_bound_cidrs', { vault: SAME, parse: (ranges) => ranges.map(shortRange) }),
  /** 0 sets no limit. */
  numUses: field('token_num_uses', { vault: SAME }),
  type: field('token_type', { default: 'default', parse: typeOf }),
  /** Optional, so that a role reads as in Vault. */
  isIpBound: field('token_strictly_bind_ip', { optional: true }),
  /** Absent when empty. */
  aliasCustomMetadata: field('alias_metadata', { optional: true }),
};

export type TokenParameters = Entry<typeof TOKEN_PARAMETERS>;

/** The token fields of a request. An undefined field keeps the stored value. */
export type GivenTokenFields = {
  readonly [name in keyof typeof TOKEN_FIELDS]?: ValueOf<(typeof TOKEN_FIELDS)[name]['type']> | undefined;
};

export const NO_PARAMETERS: TokenParameters = defaultsOf(TOKEN_PARAMETERS);

/** The token types, indexed by the numbers that Vault stores. */
export const TOKEN_TYPES = ['default', 'service', 'batch', 'default-service', 'default-batch'] as const;

/** Returns `before` updated with the given fields. Throws Refusal 400 with Vault's message for invalid values. */
export function withTokenFields(before: TokenParameters, given: GivenTokenFields): TokenParameters {
  const { aliasCustomMetadata: custom = {}, ...others } = withGiven(TOKEN_PARAMETERS, before, {
    fields: given,
  });
  const after: TokenParameters = {
    ...others,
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

function typeOf(given: string): Grant['type'] {
  const type = TOKEN_TYPES.find((known) => known === (given || 'default'));
  if (type === undefined) throw badRequest(`invalid 'token_type' value "${given}"`);
  return type;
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
export function shownTokenFields(parameters: TokenParameters): Json {
  return shownFields(TOKEN_PARAMETERS, parameters);
}
