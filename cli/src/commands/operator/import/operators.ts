/**
 * Protects the operators of a generated deployment (one made by `operator deploy`) during an import. It has no root token, so
 * nobody could repair a lockout. No import replaces or restricts their policies, roles and logins. An imported item that names a
 * source policy never gets the operators' policy of the same name instead.
 */

import { matchesAny } from '@holdfast/api/glob';
import { currentType } from '@holdfast/api/mount-aliases';
import {
  ADMIN,
  ADMIN_POLICY,
  ON_CALL,
  ON_CALL_FAILOVER,
  ON_CALL_FAILOVER_POLICY,
  ON_CALL_NEEDS,
  ON_CALL_POLICY,
} from '@holdfast/api/operator-policies';
import { mapOf, type TreeMap, textOf, textsOf } from '../../../output/tree.ts';
import { isSame } from './fields.ts';
import { inParallel } from './parallel.ts';
import { ACL, overrides, ruleOf } from './policy-rules.ts';
import type { Guard, Planned, Servers } from './section.ts';
import { ItemFailure, type Server } from './server.ts';

/** The operators' access in the root namespace of a generated deployment, before an import. */
export type Operators = {
  /** Policy texts by name. The generated text stands in for one that the caller cannot read. */
  readonly policies: ReadonlyMap<string, string>;
  /** The names of the policies that the source lacks, or has with another text. */
  readonly differing: readonly string[];
  /** The auth methods that were enabled here and not imported: their types by path. */
  readonly logins: ReadonlyMap<string, string>;
};

const AUTH = 'sys/auth/';
const ROLES = [ON_CALL, ON_CALL_FAILOVER].map((name) => `auth/token/roles/${name}`);
const ENFORCEMENTS = 'identity/mfa/login-enforcement/';
const GENERATED = {
  [ADMIN]: ADMIN_POLICY,
  [ON_CALL]: ON_CALL_POLICY,
  [ON_CALL_FAILOVER]: ON_CALL_FAILOVER_POLICY,
};

/** The rights that the operators must keep. Administrators who can write `default` can repair everything else. */
const NEEDS = [
  { name: ADMIN, samplePath: `${ACL}default`, capabilities: ['update'] },
  ...ON_CALL_NEEDS.map((need) => ({ name: ON_CALL, ...need })),
];

/**
 * Reads the operators' policies from the target, and compares them with the source's. `enabledHere` has the auth mounts that were
 * not imported.
 */
export async function operatorsOf({ source, target }: Servers, enabledHere: TreeMap): Promise<Operators> {
  const policies = new Map<string, string>();
  const differing: string[] = [];
  for (const [name, generated] of Object.entries(GENERATED)) {
    const text = await policyOf(target, name);
    policies.set(name, text || generated);
    if (text === '' || text !== (await policyOf(source, name))) differing.push(name);
  }
  const logins = [...enabledHere].map(
    ([path, row]) => [path, currentType(textOf(mapOf(row).get('type')))] as const,
  );
  return { policies, differing, logins: new Map(logins) };
}

/**
 * Returns the check that an import runs on each change, so that the operators' policies, token roles, auth methods and MFA
 * enforcements stay as they are.
 */
export function operatorsGuard(operators: Operators): Guard {
  return {
    logins: [...operators.logins.keys()].map((path) => ({ mount: `auth/${path}`, role: '' })),
    keeps: async (path, change) => isKept(operators, path, change),
  };
}

/** Whether an item that exists here is the operators', and must stay. Throws ItemFailure if the source's `content` differs from it. */
function isKept({ policies, differing, logins }: Operators, path: string, item: Planned): boolean {
  if (item.present === undefined) return false;
  if (path.startsWith(AUTH) && logins.has(path.slice(AUTH.length)))
    throw new ItemFailure(
      'the administrators of this deployment may log in with this auth method, so no import replaces or disables it; move it to another path here with sys/remount and log in again, or disable it if nobody uses it',
    );
  const policy = [...policies.keys()].find((name) => path === ACL + name);
  if (policy === undefined && !ROLES.includes(path) && (item.wasImported || !path.startsWith(ENFORCEMENTS)))
    return false;
  if (policy === undefined ? isSame(mapOf(item.content), item.present) : !differing.includes(policy))
    return true;
  throw new ItemFailure(
    'the operators of this deployment depend on it, so no import replaces it; rename it on the source server, or use -exclude',
  );
}

/** Throws ItemFailure for an item that would hand out a policy of the operators. `names` are those that it lists. */
export function checkGrants({ differing }: Operators, item: TreeMap, names: readonly string[]): void {
  const lists = (field: string, name: string) => matchesAny(textsOf(item.get(field)), name);
  const granted = differing.find(
    (name) =>
      (names.some((one) => one.trim().toLowerCase() === name) || lists('allowed_policies_glob', name)) &&
      !textsOf(item.get('disallowed_policies')).includes(name) &&
      !lists('disallowed_policies_glob', name),
  );
  if (granted !== undefined)
    throw new ItemFailure(
      `it would grant this deployment's policy "${granted}", which is not that of the source server; use another policy name there, or exclude this item`,
    );
}

/** Throws ItemFailure for a login enforcement that would ask the administrators for an MFA method in which they are not enrolled. */
export function checkEnforcement({ logins }: Operators, enforcement: TreeMap): void {
  for (const [path, type] of logins) {
    if (textsOf(enforcement.get('auth_method_types')).includes(type))
      throw new ItemFailure(
        `it covers all ${type} auth methods, and would lock out the users of auth/${path} here; on the source server, replace its auth_method_types with auth_method_accessors`,
      );
  }
}

/** The operators' tokens also have `default`. Throws ItemFailure if a rule of its new text would override one that they need. */
export async function checkDefaultPolicy(
  { policies }: Operators,
  target: Server,
  text: string,
): Promise<void> {
  if (text.trim() === (await policyOf(target, 'default'))) return;
  const problems = await inParallel(NEEDS, async ({ name, samplePath: path, capabilities }) => {
    const added = await ruleOf(target, text, path);
    const own = added && (await ruleOf(target, policies.get(name) ?? '', path));
    if (added === undefined || own === undefined) return undefined;
    return overrides(added, own, capabilities)
      ? `its rule for ${added.pattern.text} would override this deployment's policy "${name}"; move the rule to another policy on the source server`
      : undefined;
  });
  const problem = problems.find((one) => one !== undefined);
  if (problem !== undefined) throw new ItemFailure(problem);
}

async function policyOf(server: Server, name: string): Promise<string> {
  const policy = await server.visible(ACL + name);
  // Include the expiration, because a policy that expires differs from one with the same rules that does not.
  const expiry = policy.has('expiration') ? `\n# ${textOf(policy.get('expiration'))}` : '';
  return textOf(policy.get('policy')).trim() + expiry;
}
