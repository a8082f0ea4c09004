/** The deprecated names of the token_* fields. They are still accepted, and shown for roles that were written with them. */
import { badRequest } from '../../base/refusal.ts';
import { seconds } from '../../base/time.ts';
import { sanitizePolicies } from '../../model/tokens/policies.ts';
import { type GivenTokenFields, type TokenParameters, withTokenFields } from './token-parameters.ts';

export type OldTokenField = 'policies' | 'num_uses' | 'ttl' | 'max_ttl' | 'period' | 'bound_cidrs';

type Given = GivenTokenFields & {
  readonly policies?: readonly string[] | undefined;
  readonly num_uses?: number | undefined;
  readonly ttl?: number | undefined;
  readonly max_ttl?: number | undefined;
  readonly period?: number | undefined;
  readonly bound_cidrs?: readonly string[] | undefined;
};

const OLD: readonly OldTokenField[] = ['policies', 'num_uses', 'ttl', 'max_ttl', 'period', 'bound_cidrs'];

const TYPES: ReadonlySet<string> = new Set(['', 'default', 'service', 'batch']);

/**
 * Returns `before` updated with the fields given under current or deprecated names; current ones win. Policies are sorted and
 * lowercased. Throws Refusal 400 with Vault's message for invalid values.
 */
export function tokenAfter(before: TokenParameters, given: Given): TokenParameters {
  const { token_type: type = '' } = given;
  // The other valid types leave the decision to the mount, as "default" does.
  if (!TYPES.has(type)) throw badRequest(`invalid 'token_type' value "${type}"`);
  const policies = given.token_policies ?? given.policies;
  return withTokenFields(before, {
    ...given,
    token_policies: policies && sanitizePolicies(policies, false),
    token_num_uses: given.token_num_uses ?? given.num_uses,
    token_ttl: given.token_ttl ?? given.ttl,
    token_max_ttl: given.token_max_ttl ?? given.max_ttl,
    token_period: given.token_period ?? given.period,
    token_bound_cidrs: given.token_bound_cidrs ?? given.bound_cidrs,
  });
}

/** Returns the deprecated names in use after a write: those given, and those already in use whose current name was not given. */
export function oldNamesAfter(before: readonly OldTokenField[], given: Given): readonly OldTokenField[] {
  return OLD.filter(
    (name) => given[name] !== undefined || (before.includes(name) && given[`token_${name}`] === undefined),
  );
}

/** Returns the deprecated names with their current values, omitting empty ones. */
export function shownOldNames(
  names: readonly OldTokenField[],
  parameters: TokenParameters,
): Readonly<Record<string, unknown>> {
  const { policies, numUses, ttlMs, maxTtlMs, periodMs, boundCidrs } = parameters;
  const values: { readonly [name in OldTokenField]: readonly string[] | number } = {
    policies,
    num_uses: numUses,
    ttl: seconds(ttlMs),
    max_ttl: seconds(maxTtlMs),
    period: seconds(periodMs),
    bound_cidrs: boundCidrs,
  };
  const isSet = (value: readonly string[] | number) =>
    typeof value === 'number' ? value > 0 : value.length > 0;
  return Object.fromEntries(names.filter((name) => isSet(values[name])).map((name) => [name, values[name]]));
}
