/** sys/policy and sys/policy/{name}: the old path of ACL policies. */
import { sysPolicy, sysPolicyName } from '@holdfast/api/endpoints/sys-policies';
import { paceOf } from '../../base/pace.ts';
import type { Response } from '../../model/logical/request.ts';
import { getPolicy, listLivePolicies } from '../../model/policy/policies.ts';
import { type SystemContext, systemRoute } from '../kernel/core.ts';
import { removePolicy, writePolicy } from './policies/acl.ts';
import { shownSettings } from './policies/acl-settings.ts';

async function list({ tx, env }: Pick<SystemContext, 'tx' | 'env'>): Promise<Response> {
  const names = await listLivePolicies(tx, env.clock.now(), paceOf(env));
  return { data: { keys: names, policies: names }, topLevel: true };
}

export const policyRoute = systemRoute(sysPolicy, { read: list, list });

export const policyNameRoute = systemRoute(sysPolicyName, {
  read: async (call) => {
    const { tx, fields, env } = call;
    const policy = await getPolicy(tx, fields.name, env.clock.now());
    return policy === undefined
      ? {}
      : { data: { name: policy.name, rules: policy.text, ...shownSettings(call, policy) }, topLevel: true };
  },
  update: (call) => {
    const { policy = '', rules } = call.fields;
    return policy === '' && rules !== undefined
      ? writePolicy(call, rules, ["'rules' is deprecated, please use 'policy' instead"])
      : writePolicy(call, policy);
  },
  delete: removePolicy,
});
