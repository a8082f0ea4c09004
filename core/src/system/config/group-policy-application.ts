/** sys/config/group-policy-application. There is one mode, so nothing is stored. */
import { sysConfigGroupPolicyApplication } from '@holdfast/api/endpoints/sys-config';
import { badRequest } from '../../base/refusal.ts';
import { systemRoute } from '../../kernel/core.ts';
import { NO_CONTENT } from '../../logical/request.ts';

const MODE = 'within_namespace_hierarchy';

export const groupPolicyApplicationRoute = systemRoute(sysConfigGroupPolicyApplication, {
  read: async () => ({ data: { group_policy_application_mode: MODE } }),
  async update({ fields: { group_policy_application_mode: mode } }) {
    if (mode === MODE) return NO_CONTENT;
    throw badRequest(
      mode === 'any'
        ? 'the mode "any" is not supported: a token works only in its namespace and its descendants, so log in to a common parent namespace'
        : `group_policy_application_mode must be "${MODE}"`,
    );
  },
});
