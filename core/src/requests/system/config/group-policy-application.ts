/** sys/config/group-policy-application. */
import { sysConfigGroupPolicyApplication } from '@holdfast/api/endpoints/sys-config';
import { badRequest } from '../../../base/refusal.ts';
import { ANY_MODE_KEY, isAnyMode } from '../../../model/identity/policy-mode.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { systemRoute } from '../../kernel/core.ts';

const DEFAULT = 'within_namespace_hierarchy';

export const groupPolicyApplicationRoute = systemRoute(sysConfigGroupPolicyApplication, {
  read: async ({ tx }) => ({
    data: { group_policy_application_mode: (await isAnyMode(tx)) ? 'any' : DEFAULT },
  }),
  async update({ tx, fields: { group_policy_application_mode: mode } }) {
    if (mode === 'any') {
      putJson(tx, ANY_MODE_KEY, true);
    } else if (mode === DEFAULT) {
      tx.delete(ANY_MODE_KEY);
    } else {
      throw badRequest(`group_policy_application_mode must be "${DEFAULT}" or "any"`);
    }
    return NO_CONTENT;
  },
});
