/** sys/policies/acl and sys/policies/acl/{name}. */
import { sysPoliciesAcl, sysPoliciesAclName } from '@holdfast/api/endpoints/sys-policies';
import { textOf, withoutMark } from '@holdfast/api/text';
import { fromBase64Lines } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { stopwatch } from '../../../base/stopwatch.ts';
import { NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { deletePolicy, getPolicy, listPolicies, putPolicy } from '../../../model/policy/policies.ts';
import { systemRoute } from '../../kernel/core.ts';
import { refuseAmbiguous } from '../../kernel/validation/strict-parsing.ts';

export const policiesAclRoute = systemRoute(sysPoliciesAcl, {
  list: async ({ tx }) => ({ data: { keys: await listPolicies(tx) } }),
});

export const policiesAclNameRoute = systemRoute(sysPoliciesAclName, {
  read: async ({ tx, fields }) => {
    const policy = await getPolicy(tx, fields.name);
    return policy === undefined ? {} : { data: { name: policy.name, policy: policy.text } };
  },
  update: async ({ tx, fields, env, core }) => {
    const name = checkedName(fields.name);
    tx.afterCommit(stopwatch(env, 'vault.policy.set_policy'));
    const warnings = await putPolicy(tx, name, policyText(fields.policy), paceOf(env), core.memory);
    refuseAmbiguous(core.config, warnings);
    return written(fields.name, name, warnings);
  },
  delete: async ({ tx, fields, env }) => {
    tx.afterCommit(stopwatch(env, 'vault.policy.delete_policy'));
    await deletePolicy(tx, checkedName(fields.name));
    return NO_CONTENT;
  },
});

/** The name in lower case. Refusal 400 when there is none. */
export function checkedName(name: string): string {
  const lower = name.toLowerCase();
  if (lower === '') throw badRequest('policy name must be provided in the URL');
  return lower;
}

/** The text, out of its base64 form when it has one. Refusal 400 when it is missing. */
export function policyText(given: string | undefined): string {
  if (given === undefined || given === '') throw badRequest("'policy' parameter not supplied or empty");
  // Tools that write base64 break its lines.
  const bytes = fromBase64Lines(given);
  if (bytes === undefined) return withoutMark(given);
  try {
    return textOf(bytes);
  } catch {
    return given;
  }
}

/** 204, or 200 with what the client should know. */
export function written(given: string, name: string, warnings: readonly string[]): Response {
  const all = given === name ? warnings : [`policy name was converted to ${name}`, ...warnings];
  return warnedWith200(all);
}
