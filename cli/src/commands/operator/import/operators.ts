/**
 * A generated deployment has no root token, so nobody could repair what an import does to its operators' access. No run replaces
 * or restricts that access, and no imported item gets the operators' policies in place of the source's of the same names.
 */
import { matchesAny } from '@holdfast/api/glob';
import { isSet } from '@holdfast/api/import-rule';
import { ADMIN, ADMIN_POLICY, ON_CALL, ON_CALL_NEEDS, ON_CALL_ROLE } from '@holdfast/api/operator-policies';
import { compactJson } from '../../../output/json.ts';
import { mapOf, type Tree, type TreeMap, textOf, textsOf } from '../../../output/tree.ts';
import { Journal } from './journal.ts';
import { inParallel } from './parallel.ts';
import { ACL, overrides, ruleOf } from './policy-rules.ts';
import { Denied, ItemFailure, type Server } from './server.ts';

/** What the root namespace of a generated deployment has before a run. */
export type Operators = {
  /** Texts by name. */
  readonly policies: ReadonlyMap<string, string>;
  /** The names of those that the source lacks, or has with another text. */
  readonly differing: readonly string[];
  /** The auth methods that are not the source's: types by path. */
  readonly logins: ReadonlyMap<string, string>;
};

const AUTH = 'sys/auth/';
const ROLE = `auth/token/roles/${ON_CALL}`;
const ENFORCEMENTS = 'identity/mfa/login-enforcement/';
const GENERATED_HEADER = ADMIN_POLICY.slice(0, ADMIN_POLICY.indexOf('\n'));

/** Administrators who can write `default` can repair everything else. */
const NEEDS = [
  { name: ADMIN, samplePath: `${ACL}default`, capabilities: ['update'] },
  ...ON_CALL_NEEDS.map((need) => ({ name: ON_CALL, ...need })),
];

/** Undefined unless `target` is the root namespace of a generated deployment. */
export async function operatorsOf(
  source: Server,
  target: Server,
  origin: string,
): Promise<Operators | undefined> {
  if (target.namespace !== '' || !(await isGenerated(target, origin))) return undefined;
  const policies = new Map<string, string>();
  const differing: string[] = [];
  for (const name of [ADMIN, ON_CALL]) {
    const text = await policyOf(target, name);
    policies.set(name, text);
    if (text === '' || text !== (await policyOf(source, name))) differing.push(name);
  }
  const accessors = [...(await visible(source, 'sys/auth')).values()].map((row) =>
    mapOf(row).get('accessor'),
  );
  const logins = [...(await visible(target, 'sys/auth'))]
    .filter(([path, row]) => path !== 'token/' && !accessors.includes(mapOf(row).get('accessor')))
    .map(([path, row]) => [path, textOf(mapOf(row).get('type'))] as const);
  return { policies, differing, logins: new Map(logins) };
}

/** Whether an item that exists here is the operators', and must stay. Throws ItemFailure if the source's `content` differs from it. */
export function isKept(
  { policies, differing, logins }: Operators,
  path: string,
  item: { readonly content: Tree | undefined; readonly present: TreeMap; readonly wasImported: boolean },
): boolean {
  if (path.startsWith(AUTH) && logins.has(path.slice(AUTH.length)))
    throw new ItemFailure(
      'the administrators of this deployment may log in with this auth method, so no import replaces or disables it; move it to another path here with sys/remount and log in again, or disable it if nobody uses it',
    );
  const policy = [...policies.keys()].find((name) => path === ACL + name);
  if (policy === undefined && path !== ROLE && (item.wasImported || !path.startsWith(ENFORCEMENTS)))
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

/** A token may be limited to the mounts that it imports. What it cannot read here, it does not replace either. */
export async function visible(server: Server, path: string): Promise<TreeMap> {
  try {
    return mapOf(await server.read(path));
  } catch (error) {
    if (!(error instanceof Denied)) throw error;
    return new Map();
  }
}

export function isSame(a: TreeMap, b: TreeMap): boolean {
  const settings = (item: TreeMap) =>
    compactJson(new Map([...item].filter(([, value]) => isSet(value)).sort(([x], [y]) => (x < y ? -1 : 1))));
  return settings(a) === settings(b);
}

/** Operators may edit the generated policy. The on-call role and a run without a root token then identify the deployment. */
async function isGenerated(target: Server, origin: string): Promise<boolean> {
  const admin = await policyOf(target, ADMIN);
  if (admin === '') return false;
  if ((await new Journal(target, [origin, 'sys/', 'policies/acl/', '']).load()).entries.has(ADMIN))
    return false;
  if (admin.includes(GENERATED_HEADER)) return true;
  const role = await visible(target, ROLE);
  return (
    Object.entries(ON_CALL_ROLE).every(([field, value]) => String(role.get(field)) === String(value)) &&
    !textsOf((await visible(target, 'auth/token/lookup-self')).get('policies')).includes('root')
  );
}

async function policyOf(server: Server, name: string): Promise<string> {
  return textOf((await visible(server, ACL + name)).get('policy')).trim();
}
