/**
 * Rewrites the rules of a policy so that Vault or OpenBao (the target) can enforce them. A rule that is still in force is never
 * dropped: it may deny, or override a less specific rule of another policy. A change is reported as a `note` if it is harmless,
 * and with `lose` if the policy then grants less. `semantics` names the product for which a migrated policy was written.
 */
import { parsePattern, reachesBelow } from '@holdfast/api/policy-pattern';
import { isOfVault } from '@holdfast/api/policy-semantics';
import type { Capability } from '../../../model/policy/acl.ts';
import { DENY, onlyHasCapabilities } from '../../../model/policy/permissions.ts';
import type { PathRule } from '../../../model/policy/policy.ts';
import type { Matching } from '../../../model/policy/rule-index.ts';
import type { Product } from '../../contract/converter.ts';
import { isDenial, pathOf } from './policy-denials-export.ts';
import { LACKING } from './policy-text-export.ts';

export type Change = {
  readonly report: 'note' | 'loss';
  readonly text: string;
  /** Returns the same rule if it needs no change. */
  readonly apply: (rule: PathRule) => PathRule;
};

/**
 * Returns the rule changes that the product needs. `namespaces` are the paths from the policy's namespace to itself and its
 * descendants.
 */
export function changesFor(
  product: Product,
  { semantics }: Matching,
  namespaces: readonly string[],
): readonly Change[] {
  const lacking: Change = {
    report: 'note',
    text:
      product === 'vault'
        ? 'the capability scan is removed: Vault has no recursive lists'
        : 'the capabilities subscribe and recover are removed: OpenBao has neither operation',
    apply: (rule) => without(rule, (name) => LACKING[product].includes(name)),
  };
  if (product === 'openbao') {
    const patch: Change = {
      report: 'loss',
      text: 'patch is removed from a wildcard rule, because in OpenBao it would also allow changes to ACL policies: grant it on narrower paths',
      apply: (rule) =>
        semantics !== 'openbao' && patchesPolicies(rule, namespaces)
          ? without(rule, (name) => name === 'patch')
          : rule,
    };
    return [lacking, patch];
  }
  return [
    {
      report: 'loss',
      text: 'Vault has no expiration, so its expiring rules grant nothing and keep their denials: rewrite or delete the policy there',
      apply: (rule) => (rule.expireTime === undefined ? rule : withoutGrants(rule)),
    },
    lacking,
    {
      report: 'loss',
      text: 'subscribe is removed from rules without list, because Vault sends events without that capability: add list if the rule is meant to allow them',
      apply: (rule) =>
        isOfVault(semantics) || rule.permissions.capabilities.has('list')
          ? rule
          : without(rule, (name) => name === 'subscribe'),
    },
  ];
}

/**
 * Makes a rule grant nothing. One with parameter constraints becomes a denial: constraints for one path add up, so they could
 * widen another policy's.
 */
function withoutGrants(rule: PathRule): PathRule {
  const isPlain = onlyHasCapabilities(rule.permissions) && !isDenial(rule);
  return { path: rule.path, permissions: isPlain ? { ...DENY, capabilities: new Set() } : DENY };
}

function without(
  rule: PathRule,
  isRemoved: (name: Capability | 'subscribe_event_types') => boolean,
): PathRule {
  const { permissions } = rule;
  const capabilities = new Set([...permissions.capabilities].filter((name) => !isRemoved(name)));
  const eventTypes = isRemoved('subscribe_event_types') ? [] : permissions.eventTypes;
  const isSame =
    capabilities.size === permissions.capabilities.size &&
    eventTypes.length === permissions.eventTypes.length;
  return isSame ? rule : { ...rule, permissions: { ...permissions, capabilities, eventTypes } };
}

/**
 * Whether a wildcard rule grants `patch`, without `update`, on the ACL policy paths. Holdfast refuses such a request in
 * `coversPolicyPatch`.
 */
function patchesPolicies(rule: PathRule, namespaces: readonly string[]): boolean {
  const { capabilities } = rule.permissions;
  if (!capabilities.has('patch') || capabilities.has('update') || pathOf(rule).includes('sys/policies'))
    return false;
  const pattern = parsePattern(pathOf(rule));
  return namespaces.some((path) => reachesBelow(pattern, `${path}sys/policies/acl`.split('/')));
}
