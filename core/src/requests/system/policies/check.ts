/** sys/policies/check: what the text of a policy grants on a path. It stores and caches nothing. */

import { type PolicyCheck, sysPoliciesCheck } from '@holdfast/api/endpoints/sys-policies';
import { mapPaced, paceOf, runPaced } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { backendOf, findMount } from '../../../model/mounts/table.ts';
import { descend } from '../../../model/namespaces/registry.ts';
import { explain } from '../../../model/policy/compile.ts';
import { parseInTurn } from '../../../model/policy/compiled-policy.ts';
import type { Permissions } from '../../../model/policy/permissions.ts';
import { isTemplated, readPolicy } from '../../../model/policy/policy.ts';
import { compileRules } from '../../../model/policy/rule-index.ts';
import { templateText } from '../../../model/policy/template.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { policyPathOf } from '../capabilities-on.ts';
import { policyText } from './acl.ts';
import { givenSemantics } from './acl-settings.ts';

export const policiesCheckRoute = systemRoute(sysPoliciesCheck, {
  update: async ({ tx, fields, env, core, caller, request }) => {
    const path = fields.path.replace(/^\/+/, '');
    if (path === '') throw badRequest('missing path');
    const pace = paceOf(env);
    const [matching, now] = [{ semantics: givenSemantics(fields.semantics) }, env.clock.now()];
    const [text, asked] = [policyText(fields.policy), await policyPathOf({ tx, core }, path)];
    const { capabilities, rule, templated } = await parseInTurn(core.memory, tx.namespace, text, async () => {
      const parsed = await runPaced(readPolicy(text), pace);
      const live = parsed.rules.filter(({ expireTime = Infinity }) => expireTime > now);
      const rules = await mapPaced(live, pace, (one) => ({ ...one, matching }));
      const index = await runPaced(compileRules(rules, undefined), pace);
      return { ...explain(index, asked, request.charge), templated: rules.filter(isTemplated) };
    });
    const data: PolicyCheck = {
      capabilities,
      rule: rule?.path ?? null,
      constrained: rule !== undefined && isConstrained(rule.permissions),
      templated_rules: templated.map((one) => templateText(one.path)),
      suggested_path: await kvPath({ tx, core, caller }, path),
    };
    return { data };
  },
});

function isConstrained(permissions: Permissions): boolean {
  const { allowedParameters, deniedParameters, requiredParameters } = permissions;
  const counts = [allowedParameters?.size, deniedParameters?.size, requiredParameters.length];
  return [...counts, permissions.minWrappingTtlMs, permissions.maxWrappingTtlMs].some(Boolean);
}

/** The API's path for one that names a secret or folder of KV version 2 as `kv get` does, if the caller may know the mount. */
async function kvPath(
  { tx, core, caller }: Pick<SystemContext, 'tx' | 'core' | 'caller'>,
  path: string,
): Promise<string | null> {
  const descent = await descend(tx, tx.namespace, path);
  const found = await findMount(inNamespace(tx, descent.chain.at(-1) ?? tx.namespace), descent.rest);
  if (found === undefined || backendOf(found.mount) !== 'kv-v2') return null;
  const { rest } = found;
  const mount = path.slice(0, path.length - descent.rest.length) + found.mount.path;
  const [first] = rest.split('/');
  const isServed = core.routes.some(
    ({ endpoint }) => endpoint.backend === 'kv-v2' && endpoint.path.split('/')[0] === first,
  );
  if (isServed || !caller?.acl.reaches(mount)) return null;
  return `${mount}${rest === '' || rest.endsWith('/') ? 'metadata' : 'data'}/${rest}`;
}
