/**
 * Policies compiled into one Acl.
 *
 * Which rule decides (Vault's policy documentation): the exact path; else, for LIST, the path without its last
 * slash; else the most specific pattern (see `moreSpecific`). Rules for the same path in several policies add
 * up, a denial winning. What no rule names is denied. Where a handler ignores the letter case of a name, so do the rules.
 */

import { matchesAny } from '@holdfast/api/glob';
import {
  matchesPath,
  moreSpecific,
  type Pattern,
  parsePattern,
  reachesBelow,
} from '@holdfast/api/policy-pattern';
import type { Namespace } from '../../base/namespace.ts';
import { atOnce, type Steps } from '../../base/pace.ts';
import type {
  AccessAnswer,
  AccessPath,
  AccessQuestion,
  Acl,
  Capability,
  GrantingPolicy,
  ResultantAcl,
} from './acl.ts';
import { DENY, mergePermissions, type Permissions, permits } from './permissions.ts';
import type { PathRule } from './policy.ts';
import { renderTemplate, type TemplateIdentity, templateText } from './template.ts';
import { PatternTrie } from './trie.ts';

const REFUSED: AccessAnswer = { allowed: false, sudo: false };

/** The policy `root`: everything. */
export const ROOT_ACL: Acl = {
  root: true,
  decide: () => ({ allowed: true, sudo: true }),
  grantingPolicies: () => [{ name: 'root' }],
  denies: () => false,
  rulePath: () => '*',
  permissions: () => ({ ...DENY, capabilities: new Set(['root']) }),
  rulePaths: () => ['*'],
  capabilities: () => ['root'],
  reaches: () => true,
  allowsEvent: () => true,
  subscribable: () => ['*'],
  resultant: () => ({ root: true, exact_paths: {}, glob_paths: {} }),
};

/** Grants nothing. */
export function emptyAcl(): Acl {
  return aclOf([]);
}

/** A rule, and the name of its policy where audit lines are to show it. */
export type NamedRule = PathRule & { readonly policy?: string };

/** The Acl of `rules` for one identity. Rules whose template has no value for it do not exist. */
export function compileAcl(rules: Iterable<NamedRule>, identity: TemplateIdentity | undefined): Acl {
  return aclOf([{ index: atOnce(compileRules(rules, identity)) }]);
}

/** Rules by their paths. */
export type RuleIndex = {
  readonly entries: readonly Entry[];
  readonly exact: ReadonlyMap<string, Entry>;
  readonly patterns: PatternTrie<Entry>;
  /** Those with capitals, which may match a name in lower case. */
  readonly capitalized: readonly Entry[];
};

/** `policy` names the rules of `index` that have no name of their own. `namespace` is set when they are a descendant's. */
export type AclPart = { readonly index: RuleIndex; readonly policy?: string; readonly namespace?: Namespace };

/** The Acl of all rules in `parts`. It asks each part at each question, so that many Acls can share one index. */
export function aclOf(parts: readonly AclPart[]): Acl {
  return new CompiledAcl(parts);
}

export type Explanation = {
  readonly capabilities: readonly Capability[];
  /** The rule that decides, with its path as written. Undefined when none matches. */
  readonly rule: { readonly path: string; readonly permissions: Permissions } | undefined;
};

/** What the rules of `index` grant on a path, and why. */
export function explain(index: RuleIndex, asked: AccessPath): Explanation {
  const acl = new CompiledAcl([{ index }]);
  const sum = acl.deciding(asked);
  const written = sum?.sources[0]?.[1].rules[0];
  return {
    capabilities: acl.capabilities(asked),
    rule: sum && written && { path: templateText(written.path), permissions: sum.value },
  };
}

/** Rules that are compiled in one step. */
const STEP_RULES = 500;

/** What makes a rendered path say more than its author wrote (GHSA-59w7-v8rr-pr4p). */
const PATH_SYNTAX = /[*+/\p{Cc}]/u;

/** The index of `rules` for one identity. */
export function* compileRules(
  rules: Iterable<NamedRule>,
  identity: TemplateIdentity | undefined,
): Steps<RuleIndex> {
  const byText = new Map<string, Entry & { readonly rules: NamedRule[] }>();
  let seen = 0;
  for (const rule of rules) {
    seen += 1;
    if (seen % STEP_RULES === 0) yield;
    const rendered = renderTemplate(rule.path, identity);
    if (rendered === undefined) continue;
    // A value with wildcards must not widen what is granted; a denial may only get wider.
    if (
      rendered.values.some((value) => PATH_SYNTAX.test(value)) &&
      !rule.permissions.capabilities.has('deny')
    )
      continue;
    const pattern = parsePattern(rendered.path);
    const before = byText.get(pattern.text);
    const value = before === undefined ? rule.permissions : mergePermissions(before.value, rule.permissions);
    const summed = before?.rules ?? [];
    summed.push(rule);
    byText.set(pattern.text, { pattern, value, rules: summed });
  }
  const entries = [...byText.values()];
  const exact = new Map<string, Entry>();
  const patterns = new PatternTrie<Entry>();
  const capitalized: Entry[] = [];
  for (const [i, entry] of entries.entries()) {
    const { pattern } = entry;
    if (isExact(pattern)) exact.set(pattern.text, entry);
    else patterns.add(pattern, entry);
    if (pattern.text !== pattern.text.toLowerCase()) capitalized.push(entry);
    if (i % STEP_RULES === 0) yield;
  }
  yield* patterns.finish();
  return { entries, exact, patterns, capitalized };
}

type Entry = {
  readonly pattern: Pattern;
  readonly value: Permissions;
  /** What `value` is the sum of. */
  readonly rules: readonly NamedRule[];
};

/** The entries of one pattern in several parts. */
type Sum = Pick<Entry, 'pattern' | 'value'> & { readonly sources: readonly (readonly [AclPart, Entry])[] };

function added(sum: Sum | undefined, part: AclPart, entry: Entry): Sum {
  const { pattern, value } = entry;
  if (sum === undefined) return { pattern, value, sources: [[part, entry]] };
  return { pattern, value: mergePermissions(sum.value, value), sources: [...sum.sources, [part, entry]] };
}

function better(best: Sum | undefined, part: AclPart, entry: Entry): Sum | undefined {
  const order = best === undefined ? 1 : moreSpecific(entry.pattern, best.pattern);
  return order < 0 ? best : added(order === 0 ? best : undefined, part, entry);
}

function isExact({ glob, wildcards }: Pattern): boolean {
  return !glob && wildcards === 0;
}

class CompiledAcl implements Acl {
  readonly root = false;
  readonly #parts: readonly AclPart[];

  constructor(parts: readonly AclPart[]) {
    this.#parts = parts;
  }

  decide(question: AccessQuestion): AccessAnswer {
    const list = question.operation === 'list';
    const permissions = this.#find(question, list)?.value;
    if (permissions === undefined || this.#equivalentDenial(question, list)) return REFUSED;
    return {
      allowed: permits(permissions, question),
      sudo: permissions.capabilities.has('sudo'),
    };
  }

  denies(asked: AccessPath): boolean {
    return (
      this.#find(asked, true)?.value.capabilities.has('deny') ||
      this.#equivalentDenial(asked, true) !== undefined
    );
  }

  rulePath(path: string): string | undefined {
    return this.#find({ path }, false)?.pattern.text;
  }

  permissions(asked: AccessPath): Permissions | undefined {
    return this.deciding(asked)?.value;
  }

  rulePaths(): readonly string[] {
    return this.#parts.flatMap(({ index }) => index.entries.map(({ pattern }) => pattern.text));
  }

  grantingPolicies(asked: AccessPath & Pick<AccessQuestion, 'operation'>): readonly GrantingPolicy[] {
    const { operation } = asked;
    const granting = new Map<string, GrantingPolicy>();
    for (const [part, { rules }] of this.#find(asked, operation === 'list')?.sources ?? []) {
      const { namespace } = part;
      for (const { permissions, policy: name = part.policy } of rules) {
        if (name !== undefined && permissions.capabilities.has(operation))
          granting.set(`${namespace?.id} ${name}`, namespace ? { name, namespace } : { name });
      }
    }
    return [...granting.values()];
  }

  capabilities(path: string | AccessPath): readonly Capability[] {
    const asked = typeof path === 'string' ? { path } : path;
    const permissions = this.deciding(asked)?.value;
    return permissions === undefined || permissions.capabilities.size === 0 ? ['deny'] : sorted(permissions);
  }

  /** Like Vault it asks as LIST does, so that the answer holds for folders too. */
  deciding(asked: AccessPath): Sum | undefined {
    return this.#equivalentDenial(asked, true) ?? this.#find(asked, true);
  }

  reaches(prefix: string): boolean {
    const parts = prefix.replace(/\/$/, '').split('/');
    const near = ({ pattern }: Entry) => reachesBelow(pattern, parts) || pattern.text === prefix.slice(0, -1);
    return this.#sums(near).some(({ value }) => grants(value));
  }

  allowsEvent(path: string, type: string): boolean {
    const { capabilities, eventTypes } = this.#find({ path }, false)?.value ?? DENY;
    return capabilities.has('subscribe') && capabilities.has('list') && matchesAny(eventTypes, type);
  }

  subscribable(): readonly string[] {
    return this.#sums(({ value }) => value.capabilities.has('subscribe')).map(({ pattern }) => pattern.text);
  }

  resultant(): ResultantAcl {
    const exact: Record<string, { capabilities: readonly Capability[] }> = Object.create(null);
    const glob: Record<string, { capabilities: readonly Capability[] }> = Object.create(null);
    for (const { pattern, value } of this.#sums(() => true)) {
      const shown = { capabilities: value.capabilities.size === 0 ? (['deny'] as const) : sorted(value) };
      if (pattern.wildcards > 0) glob[pattern.text] = shown;
      else if (pattern.glob) glob[pattern.text.slice(0, -1)] = shown;
      else exact[pattern.text] = shown;
    }
    return { root: false, exact_paths: exact, glob_paths: glob };
  }

  /** The rules for each `wanted` pattern, added up over the parts. */
  #sums(wanted: (entry: Entry) => boolean): readonly Sum[] {
    const byText = new Map<string, Sum>();
    for (const part of this.#parts) {
      for (const entry of part.index.entries) {
        if (wanted(entry)) byText.set(entry.pattern.text, added(byText.get(entry.pattern.text), part, entry));
      }
    }
    return [...byText.values()];
  }

  /** A denial that matches the requested path too has been weighed already, and lost to a more specific rule. */
  #equivalentDenial({ path, equivalents }: AccessPath, list: boolean): Sum | undefined {
    if (equivalents === undefined) return undefined;
    for (const other of equivalents) {
      const rule = this.#find(other, list);
      if (!rule?.value.capabilities.has('deny')) continue;
      const inside = other.depth
        ? parsePattern(rule.pattern.text.split('/').slice(other.depth).join('/'))
        : rule.pattern;
      if (inside.firstWildcard >= other.literalMin && !matchesPath(rule.pattern, path)) return rule;
    }
    return undefined;
  }

  /** The most specific match of all parts. Each part that has this pattern finds it as its own best one. */
  #best(kind: 'exact' | 'pattern', path: string, spelling: AccessPath['spelling']): Sum | undefined {
    let best: Sum | undefined;
    for (const part of this.#parts) {
      const entry = kind === 'exact' ? part.index.exact.get(path) : part.index.patterns.find(path)?.value;
      if (entry !== undefined) best = better(best, part, entry);
      if (spelling === undefined) continue;
      for (const written of part.index.capitalized) {
        if (isExact(written.pattern) !== (kind === 'exact')) continue;
        const text = written.pattern.text.split('/').map(spelling).join('/');
        const pattern = text === written.pattern.text ? undefined : parsePattern(text);
        if (pattern && matchesPath(pattern, path)) best = better(best, part, { ...written, pattern });
      }
    }
    return best;
  }

  #find({ path: requested, spelling, hasSlash }: AccessPath, list: boolean): Sum | undefined {
    const path = requested.replace(/^\/+/, '');
    if (hasSlash) {
      const bare = this.#find({ path, spelling }, false);
      const typed = this.#find({ path: `${path}/`, spelling }, false);
      if (bare === undefined || typed === undefined) return bare ?? typed;
      const isBare = bare.value.capabilities.has('deny') && isExact(bare.pattern);
      return isBare || moreSpecific(bare.pattern, typed.pattern) >= 0 ? bare : typed;
    }
    const exact = this.#best('exact', path, spelling);
    if (exact !== undefined) return exact;
    if (!list || !path.endsWith('/')) return this.#best('pattern', path, spelling);

    const bare = path.slice(0, -1);
    const exactBare = this.#best('exact', bare, spelling);
    if (exactBare !== undefined) return exactBare;
    const folder = this.#best('pattern', path, spelling);
    const entry = this.#best('pattern', bare, spelling);
    if (folder === undefined || entry === undefined) return folder ?? entry;
    // The rule for the folder decides, unless one that names the path more exactly denies it: asking with a
    // slash must not be a way around a denial (GHSA-xp3c-3jw3-4vcr).
    const denied = entry.value.capabilities.has('deny') && moreSpecific(entry.pattern, folder.pattern) > 0;
    return denied ? entry : folder;
  }
}

function sorted(permissions: Permissions): readonly Capability[] {
  return [...permissions.capabilities].sort();
}

function grants(permissions: Permissions): boolean {
  return permissions.capabilities.size > 0 && !permissions.capabilities.has('deny');
}
