/** Validates the role options that a request may change, and formats them for reads. */

import type { Fields } from '@holdfast/api';
import type { approleRole } from '@holdfast/api/endpoints/approle';
import { isCidr, RANGE_STEPS, withinAny } from '../../../base/cidr.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { StepMeter } from '../../../base/step-meter.ts';
import { goDuration, seconds } from '../../../base/time.ts';
import { defaultsOf, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import { sanitizePolicies } from '../../../model/tokens/policies.ts';
import { oldNamesAfter, shownTokenSettings } from '../old-token-fields.ts';
import { NO_PARAMETERS, withTokenFields } from '../token-parameters.ts';
import type { Role, RoleOptions } from './role.ts';
import { OPTION_FIELDS } from './role.ts';

export const NO_OPTIONS: RoleOptions = { ...defaultsOf(OPTION_FIELDS), token: NO_PARAMETERS, oldNames: [] };

/** The options in a request. An undefined field keeps the stored value. */
export type GivenOptions = Partial<Omit<Fields<typeof approleRole>, 'role_name'>>;

/** Returns `before` updated with the given fields. Throws Refusal 400 with Vault's message for invalid values. */
export function withOptions(before: RoleOptions, given: GivenOptions, maxLeaseTtlMs: number): RoleOptions {
  const { secret_id_num_uses: uses, secret_id_ttl: ttlMs, policies, period } = given;
  const cidrs = given.secret_id_bound_cidrs ?? given.bound_cidr_list;
  if (cidrs !== undefined) checkRanges('CIDR blocks', cidrs);
  if (uses !== undefined && uses < 0) throw badRequest('secret_id_num_uses cannot be negative');
  if (ttlMs !== undefined) checkDuration('secret_id_ttl', ttlMs);
  const token = withTokenFields(before.token, {
    ...given,
    token_policies: given.token_policies ?? (policies && sanitizePolicies(policies, false)),
    token_period: given.token_period ?? period,
  });
  if (period !== undefined) checkPeriod(token.periodMs, maxLeaseTtlMs);
  const own = withGiven(OPTION_FIELDS, before, { fields: { ...given, secret_id_bound_cidrs: cidrs } });
  return { ...own, token, oldNames: oldNamesAfter(before.oldNames, given) };
}

/** Refusal 400 for a period that the mount does not allow. */
export function checkPeriod(periodMs: number, maxLeaseTtlMs: number): void {
  if (periodMs <= maxLeaseTtlMs) return;
  const [period, max] = [periodMs, maxLeaseTtlMs].map(goDuration);
  throw badRequest(`period of "${period}" is greater than the backend's maximum lease TTL of "${max}"`);
}

/** Throws Refusal 400 if one of `ranges` is not a CIDR range. `what` names them in Vault's message. */
export function checkRanges(what: string, ranges: readonly string[]): void {
  const wrong = ranges.find((range) => !isCidr(range));
  if (wrong !== undefined) throw badRequest(`failed to validate ${what}: invalid CIDR address: ${wrong}`);
}

/** Throws Refusal 400 unless a secret ID's CIDR ranges lie within its role's. */
export function checkWithin(
  ranges: readonly string[],
  roleRanges: readonly string[],
  spend: StepMeter,
): void {
  if (ranges.length === 0 || roleRanges.length === 0) return;
  spend(2 * RANGE_STEPS * (ranges.length + roleRanges.length));
  if (ranges.every(withinAny(roleRanges))) return;
  const [outer, inner] = [roleRanges, ranges].map((list) => JSON.stringify(list));
  throw badRequest(
    `failed to verify subset relationship between CIDR blocks on the role ${outer} and CIDR blocks on the secret ID ${inner}`,
  );
}

/** Refusal 400 for a duration below 0. */
export function checkDuration(field: string, ms: number): void {
  if (ms >= 0) return;
  throw badRequest(
    `error converting input for field "${field}": cannot provide negative value '${seconds(ms)}'`,
  );
}

/** Returns every option as a role read shows it, including the deprecated names that are in use. */
export function shownOptions(role: Role): Json {
  return {
    ...shownFields(OPTION_FIELDS, role),
    local_secret_ids: role.localSecretIds,
    ...shownTokenSettings(role),
  };
}
