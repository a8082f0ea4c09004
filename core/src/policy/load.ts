/**
 * From policy names to an Acl.
 *
 * Compiled policies are cached in the node's memory by the texts they came from, and the texts are read again in each
 * transaction, so a changed policy holds from its commit on and nothing here can be stale.
 */

import type { ReadTx } from '../barrier/store.ts';
import { ACL_CACHE_MAX } from '../base/limits.ts';
import type { Memory, Slot } from '../base/memory.ts';
import { inTurns, type Pace, UNPACED } from '../base/pace.ts';
import { RecentlyUsed } from '../base/recently-used.ts';
import type { Acl } from './acl.ts';
import { type AclPart, aclOf, compileRules, type NamedRule, ROOT_ACL, type RuleIndex } from './compile.ts';
import { policyNames } from './names.ts';
import { parsedPolicy } from './parsed.ts';
import { getPolicy } from './policies.ts';
import { isTemplated, type ParsedPolicy } from './policy.ts';
import type { TemplateIdentity } from './template.ts';

/** `acl` may still be under way: all who need it wait for the same one. */
type CompiledSet = { readonly texts: readonly string[]; readonly acl: Promise<Acl> };

const COMPILED_BY_NAMES: Slot<RecentlyUsed<CompiledSet>> = { create: () => new RecentlyUsed(ACL_CACHE_MAX) };

/** The rules without templates of each parsed policy, for as long as that is cached. All sets with the policy share them. */
const FIXED_RULES: Slot<WeakMap<ParsedPolicy, Promise<RuleIndex>>> = { create: () => new WeakMap() };

/** A question costs a lookup for each shared policy. A larger set gets one index of its own. */
const SHARED_POLICIES_MAX = 8;

/**
 * The Acl of the named policies for `identity`. Names without a policy grant nothing. `root` counts only alone,
 * as a root token carries it, and only in the root namespace.
 */
export async function loadAcl(
  tx: ReadTx,
  memory: Memory,
  names: readonly string[],
  identity: TemplateIdentity | undefined,
  pace: Pace = UNPACED,
): Promise<Acl> {
  const wanted = policyNames(names);
  if (wanted.length === 1 && wanted[0] === 'root' && tx.namespace === undefined) return ROOT_ACL;
  const texts: string[] = [];
  for (const name of wanted) {
    const policy = await getPolicy(tx, name);
    texts.push(policy?.text ?? '');
  }
  return await aclOfTexts(memory, tx.namespace?.id ?? '', wanted, texts, identity, pace);
}

async function aclOfTexts(
  memory: Memory,
  namespaceId: string,
  names: readonly string[],
  texts: readonly string[],
  identity: TemplateIdentity | undefined,
  pace: Pace,
): Promise<Acl> {
  const templated =
    identity !== undefined && (await parsedAll(memory, texts, pace)).some((policy) => policy.templated);
  const key = namespaceId + JSON.stringify(templated ? [names, identity] : [names]);
  const compiledByNames = memory.of(COMPILED_BY_NAMES);
  const known = compiledByNames.get(key);
  const isCurrent = known?.texts.every((text, i) => text === texts[i]);
  const set =
    known !== undefined && isCurrent ? known : { texts, acl: compiled(memory, names, texts, identity, pace) };
  if (set !== known) compiledByNames.set(key, set);
  return await set.acl;
}

async function parsedAll(
  memory: Memory,
  texts: readonly string[],
  pace: Pace,
): Promise<readonly ParsedPolicy[]> {
  const policies: ParsedPolicy[] = [];
  for (const text of texts) {
    policies.push(await parsedPolicy(memory, text, pace));
    if (policies.length > SHARED_POLICIES_MAX) await pace();
  }
  return policies;
}

async function compiled(
  memory: Memory,
  names: readonly string[],
  texts: readonly string[],
  identity: TemplateIdentity | undefined,
  pace: Pace,
): Promise<Acl> {
  const policies = await parsedAll(memory, texts, pace);
  const indexOf = (rules: readonly NamedRule[]) => inTurns(compileRules(rules, identity), pace);
  if (policies.length > SHARED_POLICIES_MAX) {
    const named = policies.flatMap(({ rules }, i) =>
      rules.map((rule) => ({ ...rule, policy: names[i] ?? '' })),
    );
    return aclOf([{ index: await indexOf(named) }]);
  }
  const fixedRules = memory.of(FIXED_RULES);
  const parts: AclPart[] = [];
  for (const [i, parsed] of policies.entries()) {
    const policy = names[i] ?? '';
    const fixed = fixedRules.get(parsed) ?? indexOf(parsed.rules.filter((rule) => !isTemplated(rule)));
    fixedRules.set(parsed, fixed);
    parts.push({ policy, index: await fixed });
    if (parsed.templated && identity !== undefined) {
      parts.push({ policy, index: await indexOf(parsed.rules.filter(isTemplated)) });
    }
  }
  return aclOf(parts);
}
