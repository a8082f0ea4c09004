/** Lost policies, and whether one can take access away. */

import { paceOf } from '../../../../base/pace.ts';
import { grantingRows, type LostRule, namedRows, onlyRow } from '../../../../model/logical/lost-writes.ts';
import { PASSWORD_POLICIES } from '../../../../model/policy/password-policy.ts';
import { POLICY_PREFIX } from '../../../../model/policy/policies.ts';
import { mayForbid, policyOnlyWidens } from '../../../../model/policy/widening.ts';
import { getJson, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';

type Stored = { readonly policy: string };

export const POLICY_RULES: readonly LostRule[] = [
  {
    ...namedRows('policy', POLICY_PREFIX, 'policies/acl/'),
    async restrictions({ view, env }, rows) {
      const [key, stored] = onlyRow(rows);
      const lost = stored && parseJsonEntry<Stored>(stored);
      const here = await getJson<Stored>(view, key);
      // Tokens may carry the name of a policy before it exists.
      if (here === undefined) return lost !== undefined && mayForbid(lost.policy) ? [{}] : [];
      return lost !== undefined && (await policyOnlyWidens(here.policy, lost.policy, paceOf(env)))
        ? []
        : [{}];
    },
  },
  grantingRows('policy', PASSWORD_POLICIES, 'policies/password/'),
];
