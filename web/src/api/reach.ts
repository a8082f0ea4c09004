/**
 * Evaluates which API areas a token can reach, from all of its rules together. It only decides what the UI offers: the server
 * also knows parameter constraints and equivalent paths, and enforces the rules. `acl` is the `data` of
 * sys/internal/ui/resultant-acl. Pure.
 */
import { matchesPath, moreSpecific, type Pattern, parsePattern } from '@holdfast/api/policy-pattern';
import { list, object } from '../cluster/json-fields.ts';
import type { Json } from './call.ts';

/** An area of the API that a page is about: everything that begins with `path`. */
export type Area = {
  readonly path: string;
  /** A path prefix below `path` whose rules are ignored, because it belongs to another page. */
  readonly without?: string;
  /** A rule is ignored if this matches the rest of its path, after `path`. */
  readonly except?: RegExp;
  /** Only rules that let a token create or change something count. */
  readonly change?: true;
  /** Only this capability on `path` itself counts. A path to list ends with a slash. */
  readonly can?: 'read' | 'list' | 'update';
  /** With `can` or `change`: the endpoint also requires `sudo`. */
  readonly sudo?: true;
  /** Another area that the token must reach as well. */
  readonly along?: Area;
};

/** The capabilities on a path that a rule names. The path may contain `ANY_SEGMENT`, and end with `ANY_SUFFIX`. */
export type Grant = { readonly path: string; readonly capabilities: readonly string[] };

/** Placeholders for a rule's `+` and `*`. No policy contains these characters, so only wildcards match them. */
export const ANY_SEGMENT = '\u0001';
export const ANY_SUFFIX = '\u0002';

export const CHANGING: readonly string[] = ['create', 'update', 'patch'];
export const EVERYTHING = { capabilities: [...CHANGING, 'read', 'list', 'delete', 'sudo'] } as const;

type Rule = Pattern & Pick<Grant, 'capabilities'> & { readonly literal: string };

/** `patterns` has the most specific first. */
type Rules = { readonly exact: ReadonlyMap<string, Rule>; readonly patterns: readonly Rule[] };

const parsed = new WeakMap<Json, Rules>();

/** The areas for listing each of `paths`. */
export function listing(...paths: readonly string[]): readonly Area[] {
  return paths.map((path) => ({ path, can: 'list' }));
}

/** The area for creating an item in a folder. A rule on a part of an item, such as `keys/a/rotate`, creates none. */
export function creating(path: string): Area {
  return { path, change: true, except: /\// };
}

/** The area for enabling a secrets engine or an auth method, whose path may have slashes. */
export function mounting(table: 'mounts' | 'auth'): Area {
  return { path: `sys/${table}/`, change: true, except: /\/tune$/, ...(table === 'auth' && { sudo: true }) };
}

/** Whether the rules in `acl` give access to an area. */
export function reaches(acl: Json, { path, without, except, change, can, sudo, along }: Area): boolean {
  if (along !== undefined && !reaches(acl, along)) return false;
  if (can !== undefined) {
    const granted = capabilitiesOn(acl, path);
    return granted.includes(can) && (!sudo || granted.includes('sudo'));
  }
  for (const grant of grantsBelow(acl, path)) {
    if (without !== undefined && grant.path.startsWith(without)) continue;
    if (except?.test(grant.path.slice(path.length))) continue;
    // `recover` and `sudo` alone give access to no page of the area. Recovery has a page of its own.
    if (grant.capabilities.every((name) => name === 'recover' || name === 'sudo')) continue;
    if (sudo && !grant.capabilities.includes('sudo')) continue;
    if (!change || grant.capabilities.some((name) => CHANGING.includes(name))) return true;
  }
  return false;
}

/**
 * Returns the token's capabilities on `path`; empty if it is denied. A path with a final slash is decided as the server decides a
 * LIST.
 */
export function capabilitiesOn(acl: Json, path: string): readonly string[] {
  const { exact, patterns } = rulesOf(acl);
  const bare = path.replace(/\/$/, '');
  const named = exact.get(path) ?? exact.get(bare);
  if (named !== undefined) return named.capabilities;
  const best = (candidate: string) =>
    patterns.find((rule) => candidate.startsWith(rule.literal) && matchesPath(rule, candidate));
  const folder = best(path);
  const entry = bare === path ? undefined : best(bare);
  if (folder && entry?.capabilities.length === 0 && moreSpecific(entry, folder) > 0) return [];
  return (folder ?? entry)?.capabilities ?? [];
}

/** One grant for each rule that allows something on paths that begin with `prefix`, unless another rule overrides it. */
export function* grantsBelow(acl: Json, prefix: string): Generator<Grant> {
  const { exact, patterns } = rulesOf(acl);
  // A leading `+` is meant for mounts or namespaces, although `+/data/*` also matches `auth/data/x`.
  const isBuiltIn = /^(?:sys|auth|identity)\//.test(prefix);
  for (const rule of [...exact.values(), ...patterns]) {
    if (rule.capabilities.length === 0 || (isBuiltIn && rule.segments[0] === '+')) continue;
    if (!prefix.startsWith(rule.literal) && !rule.literal.startsWith(prefix)) continue;
    const path = fillWildcards(rule, prefix);
    const capabilities = path.startsWith(prefix) && matchesPath(rule, path) ? capabilitiesOn(acl, path) : [];
    if (capabilities.length > 0) yield { path, capabilities };
  }
}

/**
 * Returns a sample path that the pattern matches. Its wildcards are filled in from `prefix` as far as that goes, and with
 * placeholders after that.
 */
function fillWildcards({ segments, last, glob }: Pattern, prefix: string): string {
  const given = prefix.split('/');
  if (given.length > segments.length + 1) return prefix + ANY_SUFFIX;
  return [...segments, last]
    .map((segment, at) => {
      const part = given[at] ?? '';
      if (at < given.length - 1) return part;
      if (glob && at === segments.length) return (segment.startsWith(part) ? segment : part) + ANY_SUFFIX;
      return segment === '+' ? part + ANY_SEGMENT : segment;
    })
    .join('/');
}

function rulesOf(acl: Json): Rules {
  const known = parsed.get(acl);
  if (known !== undefined) return known;
  const globs = acl['root'] === true ? { '': EVERYTHING } : object(acl['glob_paths']);
  const rules = {
    exact: new Map(
      Object.entries(object(acl['exact_paths']) ?? {}).map(([path, rule]) => [path, ruleOf(path, rule)]),
    ),
    // The server leaves out the final `*` of a path that has no `+`.
    patterns: Object.entries(globs ?? {})
      .map(([path, rule]) => ruleOf(parsePattern(path).wildcards > 0 ? path : `${path}*`, rule))
      .sort((a, b) => moreSpecific(b, a)),
  };
  parsed.set(acl, rules);
  return rules;
}

function ruleOf(path: string, rule: unknown): Rule {
  const pattern = parsePattern(path);
  const names = list(object(rule)?.['capabilities']).map(String);
  return {
    ...pattern,
    literal: pattern.text.slice(0, pattern.firstWildcard),
    capabilities: names.includes('deny') ? [] : names,
  };
}
