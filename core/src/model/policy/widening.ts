/**
 * Whether a change of a policy or a role certainly takes no access away, or certainly grants none. Each check is conservative:
 * in doubt, it reports false.
 */

import { isObject } from '@holdfast/api/values';
import { sameJson } from '../../base/json.ts';
import type { Pace } from '../../base/pace.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { grantsOf, mayAllowMore, overlap } from './grants.ts';
import { getPolicy } from './policies.ts';

/**
 * Matches the words by which a policy can forbid what another grants on the same path. A backslash counts too, because an escape
 * sequence may hide any word.
 */
const RESTRICTING = /deny|_parameters|_ttl|control_group|mfa_methods|pagination_limit|_filter_path|\\/i;

/**
 * Patterns for the field names of stored roles, grouped by the kind of change that widens access: true, false, a longer time, a
 * longer list.
 */
const ALLOWING = /^allow(?:_|[A-Z])/;
const DEMANDING = /^(?:enforce_|require_|bindSecretId$)/;
const LIFETIME = /^(?:ttl|max_ttl)$|[tT]tlMs$/;
const ALLOWED_LIST = /^(?:allowed|bound|secretIdBound)(?!.*_template$)|^(?:names|namespaces|cidr_list)$/;
/** Lists that restrict nothing while they are empty. */
const ADDRESS_LIST = /[bB]oundCidrs$/;
/** Fields that only record under which names a role was written. */
const COSMETIC = ['legacy', 'oldNames'];

/** The policies of one namespace, and who holds them. */
export type HeldPolicies = {
  readonly tx: ReadTx;
  /**
   * Whether a holder of the policy `name` may gain through another of its policies, if `after` replaces the stored text. If this is
   * absent, it may.
   */
  readonly mayHolderGain?: (name: string, after: string) => Promise<boolean>;
};

/** Whether the policy text may restrict what other policies grant. */
export function mayForbid(policyText: string): boolean {
  return RESTRICTING.test(policyText);
}

/**
 * Whether attaching the policy may forbid something. True for a policy that this cluster lacks, because it may have been lost too
 * and could contain anything.
 */
export async function mayRestrict(tx: ReadTx, name: string): Promise<boolean> {
  const stored = await getPolicy(tx, name);
  return stored === undefined || stored.isClosed || mayForbid(stored.text);
}

/**
 * Whether the policy text `after` certainly allows everything that `before` did. A more specific rule replaces a general one, so
 * a new rule with fewer capabilities takes access away.
 */
export async function policyOnlyWidens(before: string, after: string, pace: Pace): Promise<boolean> {
  if (mayForbid(after)) return false;
  const [old, now] = [await grantsOf(before, pace), await grantsOf(after, pace)];
  if (old === undefined || now === undefined) return false;
  const [oldIds, nowIds] = [new Set(old.map(({ id }) => id)), new Set(now.map(({ id }) => id))];
  return old.every((was) => {
    const stays = nowIds.has(was.id);
    // Between two rules that both versions have, the same one decides as before.
    const competingRules = now.filter(
      (rule) => rule.id === was.id || (overlap(rule, was) && !(stays && oldIds.has(rule.id))),
    );
    return (
      was.capabilities.has('deny') ||
      ((stays || now.some((rule) => rule.matches === 'all-below' && was.stem.startsWith(rule.stem))) &&
        competingRules.every(({ capabilities }) => was.capabilities.isSubsetOf(capabilities)))
    );
  });
}

/**
 * Whether the policy text `after`, taken alone, certainly allows nothing that `before` did not. An empty text stands for an absent
 * policy.
 */
export async function policyOnlyNarrows(before: string, after: string, pace: Pace): Promise<boolean> {
  if (await policyOnlyWidens(after, before, pace)) return true;
  if ((await mayAllowMore(after, before, pace)).length > 0) return false;
  // The limits of a rule also bind what other policies grant on its path.
  const kept = new Set((await grantsOf(after, pace))?.map(({ id }) => id));
  const [unlimited] = (await grantsOf('path "a" { capabilities = ["read"] }', pace)) ?? [];
  return ((await grantsOf(before, pace)) ?? []).every(
    ({ id, limits }) => kept.has(id) || limits === unlimited?.limits,
  );
}

/** Whether a change of a stored role or user only widens access. */
export function roleOnlyWidens(tx: ReadTx, before: unknown, after: unknown): Promise<boolean> {
  return isWider(before, after, '', (policy) => mayRestrict(tx, policy));
}

/** Whether a change of a stored role or user only narrows access. Removing a policy that denies, or covers a broader rule, does not. */
export function roleOnlyNarrows(held: HeldPolicies, before: unknown, after: unknown): Promise<boolean> {
  const { tx, mayHolderGain } = held;
  return isWider(
    after,
    before,
    '',
    async (policy) =>
      (await getPolicy(tx, policy)) !== undefined &&
      ((await mayRestrict(tx, policy)) || ((await mayHolderGain?.(policy, '')) ?? true)),
  );
}

/** `name` is that of the field that holds both values. `forbids` says whether a policy that only `after` has may forbid something. */
async function isWider(
  before: unknown,
  after: unknown,
  name: string,
  forbids: (policy: string) => Promise<boolean>,
): Promise<boolean> {
  if (sameJson(before, after) || COSMETIC.includes(name)) return true;
  if (isObject(before) && isObject(after)) {
    // The keys of a map, such as bound claims, are names that users chose.
    if (!['', 'token'].includes(name)) return false;
    for (const field of Object.keys({ ...before, ...after }))
      if (!(await isWider(before[field], after[field], field, forbids))) return false;
    return true;
  }
  if (typeof before === 'boolean' && typeof after === 'boolean')
    return (after ? ALLOWING : DEMANDING).test(name);
  // Zero stands for a default of any length.
  if (typeof before === 'number' && typeof after === 'number')
    return LIFETIME.test(name) && before > 0 && after > before;
  const [old, now] = [itemsOf(before), itemsOf(after)];
  if (ADDRESS_LIST.test(name) && now?.length === 0) return true;
  if (old === undefined || now === undefined || !old.every((item) => now.includes(item))) return false;
  // An empty list may allow everything.
  if (name !== 'policies') return ALLOWED_LIST.test(name) && old.length > 0;
  for (const policy of now) if (!old.includes(policy) && (await forbids(policy))) return false;
  return true;
}

function itemsOf(value: unknown): readonly string[] | undefined {
  if (typeof value === 'string') return value.split(',').filter((item) => item !== '');
  return Array.isArray(value) ? value.map(String) : undefined;
}
