/**
 * Put-back rules for ACL and password policies. `lost` is the stranded policy, and `here` this cluster's.
 */

import { paceOf } from '../../../../base/pace.ts';
import {
  copyRows,
  grantingRows,
  type LostRule,
  NARROWS,
  namedRows,
  RESTRICTS,
  versionsOf,
} from '../../../../model/logical/lost-writes.ts';
import { PASSWORD_POLICIES } from '../../../../model/policy/password-policy.ts';
import {
  expireTimeOf,
  isSamePolicy,
  POLICY_PREFIX,
  type PolicyEntry,
  putPolicy,
  sameSettings,
  versionOf,
} from '../../../../model/policy/policies.ts';
import { mayForbid, policyOnlyNarrows, policyOnlyWidens } from '../../../../model/policy/widening.ts';
import type { Core } from '../../../kernel/core.ts';

export function policyRules(core: Core): readonly LostRule[] {
  return [aclPolicies(core), grantingRows('policy', PASSWORD_POLICIES, 'policies/password/')];
}

function aclPolicies(core: Core): LostRule {
  return {
    ...namedRows('policy', POLICY_PREFIX, 'policies/acl/'),
    async plan(at, rows) {
      const copy = await copyRows(at, rows);
      const { key, lost, here } = await versionsOf<PolicyEntry>(at, rows);
      // Built-in policies, and those that older versions wrote, have neither a version nor settings.
      if (lost === undefined || (lost.version ?? here?.version) === undefined) return copy;
      // Raise the version, so that a number that a client has read here is never reused for different rules.
      const settings = { ...lost, version: Math.max(versionOf(lost), versionOf(here) + 1) };
      return {
        action: 'write',
        state: here && isSamePolicy(here, lost) ? 'same' : copy.state,
        async apply() {
          await putPolicy(at.view, key.slice(POLICY_PREFIX.length), lost.policy, {
            pace: paceOf(at.env),
            settings,
            useFeature: (feature) => core.replication.versionGate.use(at.tx, feature),
          });
        },
      };
    },
    async restrictions(at, rows) {
      const { env, mayHolderGain } = at;
      const { key, lost, here } = await versionsOf<PolicyEntry>(at, rows);
      const pace = paceOf(env);
      const after = lost?.policy ?? '';
      const restriction = async (before: string, isComparable: boolean) =>
        isComparable &&
        (await policyOnlyNarrows(before, after, pace)) &&
        (await mayHolderGain?.(key.slice(POLICY_PREFIX.length), after)) === false
          ? NARROWS
          : RESTRICTS;
      // Even a new policy can restrict, because tokens may carry its name before it exists.
      if (here === undefined || expireTimeOf(here) <= env.clock.now())
        return lost !== undefined && mayForbid(lost.policy) ? [await restriction('', true)] : [];
      const isWider =
        lost !== undefined &&
        !settingsMayNarrow(here, lost) &&
        (here.policy === lost.policy || (await policyOnlyWidens(here.policy, lost.policy, pace)));
      return isWider
        ? []
        : [await restriction(here.policy, lost === undefined ? !here.isClosed : sameSettings(here, lost))];
    },
  };
}

function settingsMayNarrow(before: PolicyEntry, after: PolicyEntry): boolean {
  return (
    expireTimeOf(after) < expireTimeOf(before) ||
    // Without the lost extension, the policy's deny rules would expire too early here.
    (expireTimeOf(after) > expireTimeOf(before) && mayForbid(after.policy)) ||
    before.semantics !== after.semantics ||
    (['allowsSlashes', 'allowsWildcards'] as const).some((name) => before[name] && !after[name]) ||
    (['needsCas', 'isClosed'] as const).some((name) => after[name] && !before[name])
  );
}
