/**
 * Policies compiled into one Acl. A migrated policy has "semantics": it keeps the matching rules of the product that it came from
 * (`vault`, `vault-legacy` or `openbao`). An equivalent path is another API path with the same effect, and `spelling` converts a
 * rule to the letter case of a request.
 *
 * Which rule decides (Vault's policy documentation): the exact path; else, for LIST, the path without its last slash; else the
 * most specific pattern (see `moreSpecific`). Rules for the same path in several policies add up, a denial winning. What no rule
 * names is denied. Where a handler ignores the letter case of a name, so do the rules.
 */

import { matchesAny } from '@holdfast/api/glob';
import {
  matchesPath,
  moreSpecific,
  type Pattern,
  parsePattern,
  reachesBelow,
} from '@holdfast/api/policy-pattern';
import { isOfVault, type PolicySemantics } from '@holdfast/api/policy-semantics';
import type { Charge } from '../../base/charge.ts';
import { isWithin, type Namespace } from '../../base/namespace.ts';
import { runSync } from '../../base/pace.ts';
import { type StepMeter, stepMeter, UNMETERED } from '../../base/step-meter.ts';
import type {
  AccessDecision,
  AccessPath,
  AccessRequest,
  Acl,
  Capability,
  GrantingPolicy,
  ResultantAcl,
} from './acl.ts';
import { DENY, isListing, mergePermissions, type Permissions, permits } from './permissions.ts';
import {
  compileRules,
  entriesNear,
  entryFor,
  entrySteps,
  findExact,
  findPattern,
  isExact,
  type Match,
  type NamedRule,
  patternOf,
  type RuleEntry,
  type RuleIndex,
  rulesOf,
} from './rule-index.ts';
import type { TemplateIdentity } from './template.ts';

const REFUSED: AccessDecision = { allowed: false, sudo: false };
/** The opposite of `isExact`, for a path that is not parsed. */
const HAS_WILDCARD = /\*$|(?:^|\/)\+(?:\/|$)/;

/** Steps of evaluation for a search in one part, and for merging or showing one rule. */
const PART_STEPS = 8;
const RULE_STEPS = 20;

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
  grantedFrom: () => ROOT_ACL,
  chargedTo: () => ROOT_ACL,
  resultant: () => ({ root: true, exact_paths: {}, glob_paths: {} }),
};

/** Grants nothing. */
export function emptyAcl(): Acl {
  return aclOf([]);
}

/** The Acl of `rules` for one identity. Rules whose template has no value for it do not exist. */
export function compileAcl(rules: Iterable<NamedRule>, identity: TemplateIdentity | undefined): Acl {
  return aclOf([{ index: runSync(compileRules(rules, identity)) }]);
}

/** One set of compiled rules in an Acl. `namespace` is set when the rules come from a descendant namespace. */
export type AclPart = { readonly index: RuleIndex; readonly namespace?: Namespace };

/** The Acl of all rules in `parts`. It searches each part for each request, so that many Acls can share one index. */
export function aclOf(parts: readonly AclPart[], ownBytes = 0, expiries?: readonly number[]): Acl {
  return new CompiledAcl(parts, ownBytes, expiries);
}

export type Explanation = {
  readonly capabilities: readonly Capability[];
  /** The rule that decides, with its path as written. Undefined when none matches. */
  readonly rule: { readonly path: string; readonly permissions: Permissions } | undefined;
};

/** Explains what the rules of `index` grant on a path, and why. */
export function explain(index: RuleIndex, target: AccessPath, charge?: Charge): Explanation {
  const acl = new CompiledAcl([{ index }], 0, undefined, charge);
  const sum = acl.deciding(target);
  const written = sum?.sources[0]?.[1];
  return {
    capabilities: acl.capabilities(target),
    rule: sum && written && { path: (written.hasSlash ? '/' : '') + written.text, permissions: sum.value },
  };
}

/** The merged rules for one path pattern, from all parts of an Acl. */
type MergedRule = {
  readonly pattern: Pattern;
  value: Permissions;
  readonly sources: (readonly [AclPart, RuleEntry])[];
};

function mergeMatch(
  sum: MergedRule | undefined,
  part: AclPart,
  { pattern, entry }: Match,
  spend: StepMeter,
): MergedRule {
  spend(RULE_STEPS + (typeof entry.origin === 'object' ? entry.origin.length : 0));
  if (sum === undefined) return { pattern, value: entry.value, sources: [[part, entry]] };
  sum.value = mergePermissions(sum.value, entry.value, spend);
  sum.sources.push([part, entry]);
  return sum;
}

function keepMostSpecific(
  best: MergedRule | undefined,
  part: AclPart,
  match: Match,
  spend: StepMeter,
): MergedRule | undefined {
  const order = best === undefined ? 1 : moreSpecific(match.pattern, best.pattern);
  return order < 0 ? best : mergeMatch(order === 0 ? best : undefined, part, match, spend);
}

class CompiledAcl implements Acl {
  readonly root = false;
  readonly ownBytes: number;
  readonly expiries: readonly number[] | undefined;
  readonly #parts: readonly AclPart[];
  readonly #charge: Charge | undefined;

  constructor(parts: readonly AclPart[], ownBytes: number, expiries?: readonly number[], charge?: Charge) {
    this.#charge = charge;
    this.expiries = expiries;
    this.#parts = parts;
    this.ownBytes = ownBytes;
  }

  decide(request: AccessRequest): AccessDecision {
    const spend = stepMeter(this.#charge);
    const list = isListing(request.operation);
    const rule = this.#find(request, list, spend);
    if (rule === undefined || this.#equivalentDenial(request, list, spend)) return REFUSED;
    if (request.patchesPolicy && !coversPolicyPatch(rule)) return REFUSED;
    const permissions = rule.value;
    return {
      allowed: permits(permissions, request, spend),
      sudo: permissions.capabilities.has('sudo'),
    };
  }

  denies(target: AccessPath): boolean {
    const spend = stepMeter(this.#charge);
    return (
      this.#find(target, true, spend)?.value.capabilities.has('deny') ||
      this.#equivalentDenial(target, true, spend) !== undefined
    );
  }

  rulePath(path: string): string | undefined {
    return this.#find({ path }, false, stepMeter(this.#charge))?.pattern.text;
  }

  permissions(target: AccessPath): Permissions | undefined {
    const spend = stepMeter(this.#charge);
    return (this.#equivalentDenial(target, true, spend) ?? this.#find(target, true, spend, folderRule))
      ?.value;
  }

  rulePaths(): readonly string[] {
    const spend = stepMeter(this.#charge);
    for (const { index } of this.#parts) spend(RULE_STEPS * index.sorted.length);
    return this.#parts.flatMap(({ index }) => index.written.flat().map(({ text }) => text));
  }

  grantingPolicies(target: AccessPath & Pick<AccessRequest, 'operation'>): readonly GrantingPolicy[] {
    const { operation } = target;
    // `decide` has paid for the same search, and an audit entry must not fail.
    const sources = this.#find(target, isListing(operation), UNMETERED)?.sources ?? [];
    const granting: GrantingPolicy[] = [];
    for (const alike of sources.length === 1
      ? [sources]
      : Map.groupBy(sources, ([part]) => part.namespace?.id).values()) {
      const namespace = alike[0]?.[0].namespace;
      const names = new Set<string>();
      for (const [, entry] of alike) {
        for (const { value, origin } of rulesOf(entry))
          if (typeof origin === 'string' && value.capabilities.has(operation)) names.add(origin);
      }
      for (const name of alike.length === 1 ? names : [...names].sort())
        granting.push(namespace ? { name, namespace } : { name });
    }
    return granting;
  }

  capabilities(path: string | AccessPath): readonly Capability[] {
    const target = typeof path === 'string' ? { path } : path;
    const permissions = this.deciding(target)?.value;
    return permissions === undefined || permissions.capabilities.size === 0 ? ['deny'] : sorted(permissions);
  }

  /** Finds the rule that decides. Like Vault it matches as for a LIST, so that the result holds for folders too. */
  deciding(target: AccessPath): MergedRule | undefined {
    const spend = stepMeter(this.#charge);
    return this.#equivalentDenial(target, true, spend) ?? this.#find(target, true, spend);
  }

  reaches(prefix: string): boolean {
    const parts = prefix.replace(/\/$/, '').split('/');
    const bare = prefix.slice(0, -1);
    const spend = stepMeter(this.#charge);
    const isDenied = ({ text }: RuleEntry) => {
      spend((PART_STEPS + (text.length >> 4)) * this.#parts.length);
      return this.#parts.some(({ index }) => entryFor(index, text)?.value.capabilities.has('deny'));
    };
    for (const { index } of this.#parts) {
      for (const entry of entriesNear(index, bare, spend)) {
        spend(entrySteps(entry));
        if (!grants(entry.value)) continue;
        if ((entry.text === bare || reachesBelow(patternOf(entry), parts)) && !isDenied(entry)) return true;
      }
    }
    return false;
  }

  chargedTo(charge: Charge): Acl {
    return new CompiledAcl(this.#parts, 0, this.expiries, charge);
  }

  grantedFrom(namespace: Namespace | undefined): Acl {
    const kept = this.#parts.filter((part) => isWithin(namespace, part.namespace));
    return new CompiledAcl(kept, 0, this.expiries, this.#charge);
  }

  allowsEvent(path: string, type: string): boolean {
    const spend = stepMeter(this.#charge);
    const rule = this.#find({ path }, false, spend);
    if (rule === undefined || !subscribesTo(rule.value, type, spend)) return false;
    if (type.startsWith('lease/') && namesLeases(rule, type)) return true;
    // It reveals the ID of a live lease, with which the default policy lets anyone extend or shorten that lease.
    if (type === 'lease/renewed') return false;
    // Vault needs no `list`. Version 0.3.0 did, and its policies keep their meaning.
    if (rule.value.capabilities.has('list')) return true;
    return rule.sources.some(([, entry]) =>
      rulesOf(entry).some(({ semantics, value }) => isOfVault(semantics) && subscribesTo(value, type, spend)),
    );
  }

  subscribable(): readonly string[] {
    const subscribes = ({ value }: RuleEntry) => value.capabilities.has('subscribe');
    return this.#sums((index) => index.sorted.filter(subscribes)).map(({ pattern }) => pattern.text);
  }

  resultant(): ResultantAcl {
    const exact: Record<string, { capabilities: readonly Capability[] }> = Object.create(null);
    const glob: Record<string, { capabilities: readonly Capability[] }> = Object.create(null);
    for (const { pattern, value } of this.#sums((index) => index.written.flat())) {
      const shown = { capabilities: value.capabilities.size === 0 ? (['deny'] as const) : sorted(value) };
      if (pattern.wildcards > 0) glob[pattern.text] = shown;
      else if (pattern.glob) glob[pattern.text.slice(0, -1)] = shown;
      else exact[pattern.text] = shown;
    }
    return { root: false, exact_paths: exact, glob_paths: glob };
  }

  /** The rules for each `wanted` pattern, added up over the parts. */
  #sums(wanted: (index: RuleIndex) => readonly RuleEntry[]): readonly MergedRule[] {
    const byText = new Map<string, MergedRule>();
    const spend = stepMeter(this.#charge);
    for (const part of this.#parts) {
      spend(part.index.sorted.length);
      for (const entry of wanted(part.index)) {
        spend(entrySteps(entry));
        const match = { pattern: patternOf(entry), entry };
        byText.set(entry.text, mergeMatch(byText.get(entry.text), part, match, spend));
      }
    }
    return [...byText.values()];
  }

  /**
   * Returns a rule that denies one of the request's equivalent paths. A denial that also matches the requested path is skipped,
   * because it has already lost to a more specific rule there.
   */
  #equivalentDenial(
    { path, equivalents }: AccessPath,
    list: boolean,
    spend: StepMeter,
  ): MergedRule | undefined {
    if (equivalents === undefined) return undefined;
    for (const other of equivalents) {
      const rule = this.#find(other, list, spend);
      if (!rule?.value.capabilities.has('deny')) continue;
      const inside = other.depth
        ? parsePattern(rule.pattern.text.split('/').slice(other.depth).join('/'))
        : rule.pattern;
      if (inside.firstWildcard >= other.literalMin && !matchesPath(rule.pattern, path)) return rule;
    }
    return undefined;
  }

  /** The most specific match of all parts. Each part that has this pattern finds it as its own best one. */
  #best(
    kind: 'exact' | 'pattern',
    path: string,
    spelling: AccessPath['spelling'],
    spend: StepMeter,
  ): MergedRule | undefined {
    let best: MergedRule | undefined;
    for (const part of this.#parts) {
      spend(PART_STEPS + (path.length >> 4));
      const match = kind === 'exact' ? findExact(part.index, path) : findPattern(part.index, path, spend);
      if (match !== undefined) best = keepMostSpecific(best, part, match, spend);
      if (spelling === undefined) continue;
      for (const entry of part.index.capitalized) {
        spend(2 + (entry.text.length >> 4));
        if (HAS_WILDCARD.test(entry.text) === (kind === 'exact')) continue;
        spend(entrySteps(entry));
        const text = entry.text.split('/').map(spelling).join('/');
        const pattern = text === entry.text ? undefined : parsePattern(text);
        if (pattern === undefined) continue;
        spend(path.length);
        if (matchesPath(pattern, path)) best = keepMostSpecific(best, part, { pattern, entry }, spend);
      }
    }
    return best;
  }

  #find(
    { path: requested, spelling, hasSlash }: AccessPath,
    list: boolean,
    spend: StepMeter,
    choose = listRule,
  ): MergedRule | undefined {
    const path = requested.replace(/^\/+/, '');
    if (hasSlash) {
      const bare = this.#find({ path, spelling }, false, spend);
      const typed = this.#find({ path: `${path}/`, spelling }, false, spend);
      if (bare === undefined || typed === undefined) return bare ?? typed;
      const isBare = bare.value.capabilities.has('deny') && isExact(bare.pattern);
      return isBare || moreSpecific(bare.pattern, typed.pattern) >= 0 ? bare : typed;
    }
    const exact = this.#best('exact', path, spelling, spend);
    if (exact !== undefined) return exact;
    if (!list || !path.endsWith('/')) return this.#best('pattern', path, spelling, spend);

    const bare = path.slice(0, -1);
    const exactBare = this.#best('exact', bare, spelling, spend);
    if (exactBare !== undefined) return exactBare;
    return choose(this.#best('pattern', path, spelling, spend), this.#best('pattern', bare, spelling, spend));
  }
}

/**
 * Chooses between the best rule for a folder with its slash (`folder`) and without it (`bare`). `folder` wins, unless `bare` is a
 * more specific denial: adding a slash must not bypass that (GHSA-xp3c-3jw3-4vcr).
 */
function folderRule(folder: MergedRule | undefined, bare: MergedRule | undefined): MergedRule | undefined {
  return folder && bare ? unlessDenied(folder, bare) : (folder ?? bare);
}

/**
 * Like `folderRule`, for a LIST. In policies with Vault's semantics `bare` wins, and in those of older Vault versions it is
 * ignored. `bare` overrides neither a more specific denial nor a rule with other semantics.
 */
function listRule(folder: MergedRule | undefined, bare: MergedRule | undefined): MergedRule | undefined {
  if (bare === undefined || bare.pattern.text === folder?.pattern.text) return folder;
  if (folder === undefined) {
    const isIgnored = semanticsOf(bare).every((one) => one === 'vault-legacy');
    return isIgnored && !bare.value.capabilities.has('deny') ? undefined : bare;
  }
  const isVaults = semanticsOf(bare).includes('vault') && semanticsOf(folder).every((one) => one === 'vault');
  return isVaults ? unlessDenied(bare, folder) : unlessDenied(folder, bare);
}

function unlessDenied(preferred: MergedRule, other: MergedRule): MergedRule {
  return other.value.capabilities.has('deny') && moreSpecific(other.pattern, preferred.pattern) > 0
    ? other
    : preferred;
}

function subscribesTo({ capabilities, eventTypes }: Permissions, type: string, spend: StepMeter): boolean {
  return capabilities.has('subscribe') && matchesAny(eventTypes, type, spend);
}

/** Whether a rule was written for lease events, and does not just cover them by wildcards. */
function namesLeases({ pattern, value }: MergedRule, type: string): boolean {
  const named = [...value.eventTypes].filter((one) => one.startsWith('lease'));
  return pattern.text.includes('sys/leases') || matchesAny(named, type);
}

/**
 * Whether the rule allows a PATCH of a policy. Vault and version 0.3.0 cannot patch a policy, so a wildcard that was written for
 * them must not start to allow that.
 */
function coversPolicyPatch({ pattern, value, sources }: MergedRule): boolean {
  if (value.capabilities.has('update') || pattern.text.includes('sys/policies')) return true;
  return sources.some(([, entry]) =>
    rulesOf(entry).some((rule) => rule.semantics === 'openbao' && rule.value.capabilities.has('patch')),
  );
}

function semanticsOf({ sources }: MergedRule): readonly PolicySemantics[] {
  return sources.flatMap(([, entry]) => rulesOf(entry).map(({ semantics = 'holdfast' }) => semantics));
}

function sorted(permissions: Permissions): readonly Capability[] {
  return [...permissions.capabilities].sort();
}

function grants(permissions: Permissions): boolean {
  return permissions.capabilities.size > 0 && !permissions.capabilities.has('deny');
}
