/** sys/policies/password and sys/policies/password/{name}. */
import { sysPoliciesPassword, sysPoliciesPasswordName } from '@holdfast/api/endpoints/sys-policies';
import { badRequest } from '../../../base/refusal.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import {
  PASSWORD_POLICIES,
  parsePasswordPolicy,
  storedPasswordPolicy,
} from '../../../model/policy/password-policy.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { systemRoute } from '../../kernel/core.ts';
import { policyText } from './acl.ts';

/** The text is parsed in one step for each password. */
const TEXT_LENGTH_MAX = 64 * 1024;

export const policiesPasswordRoute = systemRoute(sysPoliciesPassword, {
  list: async ({ tx }) => ({ data: { keys: await tx.list(PASSWORD_POLICIES) } }),
});

export const policiesPasswordNameRoute = systemRoute(sysPoliciesPasswordName, {
  read: async ({ tx, fields }) => ({ data: await storedPasswordPolicy(tx, fields.name) }),
  update: async ({ tx, fields }) => {
    const { entropy_source } = fields;
    if (entropy_source && entropy_source !== 'platform')
      throw badRequest(
        '"entropy_source" is not supported by Holdfast: all entropy comes from the operating system',
      );
    const policy = policyText(fields.policy);
    if (policy.length > TEXT_LENGTH_MAX)
      throw badRequest(`invalid password policy: it is longer than ${TEXT_LENGTH_MAX} characters`);
    parsePasswordPolicy(policy);
    putJson(tx, PASSWORD_POLICIES + fields.name, { policy, ...(entropy_source && { entropy_source }) });
    return NO_CONTENT;
  },
  delete: async ({ tx, fields }) => {
    tx.delete(PASSWORD_POLICIES + fields.name);
    return NO_CONTENT;
  },
});
