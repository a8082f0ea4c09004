/**
 * From policy names to an Acl.
 *
 * Compiled policies are cached in the node's memory by the texts they came from, and the texts are read again in each
 * transaction, so a changed policy holds from its commit on and nothing here can be stale.
 */

import { ACL_CACHE_MAX } from '../../base/limits.ts';
import type { Memory, Slot } from '../../base/memory.ts';
import { type Namespace, namespaceId, namespacePath, relativeTo } from '../../base/namespace.ts';
import { inTurns, type Pace, UNPACED } from '../../base/pace.ts';
import { SharedCache } from '../../base/shared-cache.ts';
import { ownerOf } from '../../base/shares.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { Acl } from './acl.ts';
import { type AclPart, aclOf, compileRules, type NamedRule, ROOT_ACL, type RuleIndex } from './compile.ts';
import { policyNames } from './names.ts';
import { parsedPolicy } from './parsed.ts';
import { getPolicy } from './policies.ts';
import { isTemplated, type ParsedPolicy } from './policy.ts';
import type { TemplateIdentity } from './template.ts';

/** Policies that a token has through groups, in the namespace of its Acl or below, and what their templates see. */
export type DescendantPolicies = {
  readonly namespace: Namespace | undefined;
  readonly names: readonly string[];
  readonly identity: TemplateIdentity;
};

/** `prefix` stands before the path of each rule. */
type PolicySet = {
  readonly names: readonly string[];
  readonly identity: TemplateIdentity | undefined;
  readonly prefix: string;
};

type Compiled = { readonly parts: readonly AclPart[]; readonly acl: Acl };

/** `compiled` may still be under way: all who need it wait for the same one. */
type CompiledSet = { readonly texts: readonly string[]; readonly compiled: Promise<Compiled> };

const COMPILED_BY_NAMES: Slot<SharedCache<CompiledSet>> = { create: () => new SharedCache(ACL_CACHE_MAX) };

/** The rules without templates of each parsed policy, for as long as that is cached. All sets with the policy share them. */
const FIXED_RULES: Slot<WeakMap<ParsedPolicy, Promise<RuleIndex>>> = { create: () => new WeakMap() };

/** A question costs a lookup for each shared policy. A larger set gets one index of its own. */
const SHARED_POLICIES_MAX = 8;

/**
 * The Acl of the named policies for `identity`. Names without a policy grant nothing. `root` counts only alone,
 * as a root token carries it, and only in the root namespace. The rules of `below` join them, each behind the path of its namespace.
 */
export async function loadAcl(
  tx: ReadTx,
  memory: Memory,
  names: readonly string[],
  identity: TemplateIdentity | undefined,
  pace: Pace = UNPACED,
  below: readonly DescendantPolicies[] = [],
): Promise<Acl> {
  const wanted = policyNames(names);
  if (wanted.length === 1 && wanted[0] === 'root' && tx.namespace === undefined) return ROOT_ACL;
  const own = await loadSet(tx, memory, { names: wanted, identity, prefix: '' }, pace);
  if (below.length === 0) return own.acl;
  const parts = [...own.parts];
  for (const { namespace, ...set } of below) {
    const prefix = relativeTo(tx.namespace, namespacePath(namespace));
    const loaded = await loadSet(inNamespace(tx, namespace), memory, { ...set, prefix }, pace);
    // A part without a namespace is the token's own, so the root is named too.
    const named = { id: namespaceId(namespace), path: namespacePath(namespace) };
    parts.push(...loaded.parts.map((part) => ({ ...part, namespace: named })));
  }
  return aclOf(parts);
}

async function loadSet(tx: ReadTx, memory: Memory, wanted: PolicySet, pace: Pace): Promise<Compiled> {
  const { names, identity, prefix } = wanted;
  const texts: string[] = [];
  for (const name of names) {
    const policy = await getPolicy(tx, name);
    texts.push(policy?.text ?? '');
  }
  const templated =
    identity !== undefined &&
    (await parsedAll(memory, tx.namespace, texts, pace)).some((policy) => policy.templated);
  const key = `${namespaceId(tx.namespace)}/${prefix}${JSON.stringify(templated ? [names, identity] : [names])}`;
  const compiledByNames = memory.of(COMPILED_BY_NAMES);
  const known = compiledByNames.get(key);
  if (known?.texts.every((text, i) => text === texts[i])) return await known.compiled;
  const compiled = compileParts(memory, tx.namespace, wanted, texts, pace).then((parts) => ({
    parts,
    acl: aclOf(parts),
  }));
  compiledByNames.set(ownerOf(tx.namespace, ''), key, { texts, compiled });
  return await compiled;
}

async function parsedAll(
  memory: Memory,
  namespace: Namespace | undefined,
  texts: readonly string[],
  pace: Pace,
): Promise<readonly ParsedPolicy[]> {
  const policies: ParsedPolicy[] = [];
  for (const text of texts) {
    policies.push(await parsedPolicy(memory, namespace, text, pace));
    if (policies.length > SHARED_POLICIES_MAX) await pace();
  }
  return policies;
}

async function compileParts(
  memory: Memory,
  namespace: Namespace | undefined,
  { names, identity, prefix }: PolicySet,
  texts: readonly string[],
  pace: Pace,
): Promise<readonly AclPart[]> {
  const policies = await parsedAll(memory, namespace, texts, pace);
  const indexOf = (rules: readonly NamedRule[]) => inTurns(compileRules(rules, identity), pace);
  if (prefix !== '' || policies.length > SHARED_POLICIES_MAX) {
    const start = { kind: 'text', text: prefix } as const;
    const named = policies.flatMap(({ rules }, i) =>
      rules.map((rule) => ({
        ...rule,
        path: prefix === '' ? rule.path : [start, ...rule.path],
        policy: names[i] ?? '',
      })),
    );
    return [{ index: await indexOf(named) }];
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
  return parts;
}
