/** sys/policies/check: what the text of a policy grants on a path. It stores and caches nothing. */
import { type PolicyCheck, sysPoliciesCheck } from '@holdfast/api/endpoints/sys-policies';
import { inTurns, paceOf } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { backendOf, findMount } from '../../mounts/table.ts';
import { compileRules, explain } from '../../policy/compile.ts';
import type { Permissions } from '../../policy/permissions.ts';
import { isTemplated, readPolicy } from '../../policy/policy.ts';
import { templateText } from '../../policy/template.ts';
import { asHandled } from '../capabilities-on.ts';
import { policyText } from './acl.ts';

export const policiesCheckRoute = systemRoute(sysPoliciesCheck, {
  update: async ({ tx, fields, env, core }) => {
    const path = fields.path.replace(/^\/+/, '');
    if (path === '') throw badRequest('missing path');
    const pace = paceOf(env);
    const { rules } = await inTurns(readPolicy(policyText(fields.policy)), pace);
    const index = await inTurns(compileRules(rules, undefined), pace);
    const { capabilities, rule } = explain(index, await asHandled({ tx, core }, path));
    const data: PolicyCheck = {
      capabilities,
      rule: rule?.path ?? null,
      constrained: rule !== undefined && isConstrained(rule.permissions),
      templated_rules: rules.filter(isTemplated).map((templated) => templateText(templated.path)),
      suggested_path: await kvPath({ tx, core }, path),
    };
    return { data };
  },
});

function isConstrained(permissions: Permissions): boolean {
  const { allowedParameters, deniedParameters, requiredParameters } = permissions;
  const counts = [allowedParameters?.size, deniedParameters?.size, requiredParameters.length];
  return [...counts, permissions.minWrappingTtlMs, permissions.maxWrappingTtlMs].some(Boolean);
}

/** The API's path for one that names a secret or folder of KV version 2 as `kv get` and `kv list` do. */
async function kvPath(
  { tx, core }: Pick<SystemContext, 'tx' | 'core'>,
  path: string,
): Promise<string | null> {
  const found = await findMount(tx, path);
  if (found === undefined || backendOf(found.mount) !== 'kv-v2') return null;
  const { mount, rest } = found;
  const [first] = rest.split('/');
  const isServed = core.routes.some(
    ({ endpoint }) => endpoint.backend === 'kv-v2' && endpoint.path.split('/')[0] === first,
  );
  return isServed ? null : `${mount.path}${rest === '' || rest.endsWith('/') ? 'metadata' : 'data'}/${rest}`;
}
