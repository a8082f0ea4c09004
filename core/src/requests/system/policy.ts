/** sys/policy and sys/policy/{name}: the old path of ACL policies. */
import { sysPolicy, sysPolicyName } from '@holdfast/api/endpoints/sys-policies';
import { paceOf } from '../../base/pace.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import { NO_CONTENT, type Response } from '../../model/logical/request.ts';
import { deletePolicy, getPolicy, listPolicies, putPolicy } from '../../model/policy/policies.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { systemRoute } from '../kernel/core.ts';
import { refuseAmbiguous } from '../kernel/validation/strict-parsing.ts';
import { checkedName, policyText, written } from './policies/acl.ts';

async function list({ tx }: { readonly tx: Tx }): Promise<Response> {
  const names = await listPolicies(tx);
  return { data: { keys: names, policies: names }, topLevel: true };
}

export const policyRoute = systemRoute(sysPolicy, { read: list, list });

export const policyNameRoute = systemRoute(sysPolicyName, {
  read: async ({ tx, fields }) => {
    const policy = await getPolicy(tx, fields.name);
    return policy === undefined ? {} : { data: { name: policy.name, rules: policy.text }, topLevel: true };
  },
  update: async ({ tx, fields, env, core }) => {
    const name = checkedName(fields.name);
    const old = (fields.policy ?? '') === '' && fields.rules !== undefined;
    const text = policyText(old ? fields.rules : fields.policy);
    tx.afterCommit(stopwatch(env, 'vault.policy.set_policy'));
    const warnings = await putPolicy(tx, name, text, paceOf(env), core.memory);
    refuseAmbiguous(core.config, warnings);
    const deprecated = old ? ["'rules' is deprecated, please use 'policy' instead"] : [];
    return written(fields.name, name, [...deprecated, ...warnings]);
  },
  delete: async ({ tx, fields, env }) => {
    tx.afterCommit(stopwatch(env, 'vault.policy.delete_policy'));
    await deletePolicy(tx, checkedName(fields.name));
    return NO_CONTENT;
  },
});
