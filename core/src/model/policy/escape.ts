/**
 * Checks that copying data to another path does not bypass the caller's policies. A copy "escapes" if the policies allow
 * something on it that they do not allow on the original.
 */

import { type Pattern, parsePattern } from '@holdfast/api/policy-pattern';
import { sameJson } from '../../base/json.ts';
import type { Steps } from '../../base/pace.ts';
import type { Acl, Capability } from './acl.ts';
import { limitsParameters, type Permissions } from './permissions.ts';

/** A placeholder for any text that no rule names. Request paths have no control characters. */
export const UNNAMED = '\u0001';

export const READ_CAPABILITIES: readonly Capability[] = ['read', 'list', 'scan'];
/** The capabilities that use an engine's data. Outside of KV they include writes, which sign, decrypt or issue. */
export const USE_CAPABILITIES: readonly Capability[] = [
  ...READ_CAPABILITIES,
  'create',
  'update',
  'patch',
  'delete',
];

/**
 * Whether `copy` allows one of the operations that `original` refuses or limits. A `deny` on only one side always counts: the data
 * would leave a path, or reach a path, that the caller must keep away from.
 */
export function escapes(
  original: Permissions | undefined,
  copy: Permissions | undefined,
  operations: readonly Capability[],
): boolean {
  const has = (rule: Permissions | undefined, one: Capability) => rule?.capabilities.has(one) === true;
  if (has(original, 'deny') !== has(copy, 'deny')) return true;
  const granted = operations.filter((one) => has(copy, one));
  if (copy === undefined || granted.length === 0) return false;
  if (original === undefined || granted.some((one) => !has(original, one))) return true;
  const isLimited = limitsParameters(original) || original.minWrappingTtlMs + original.maxWrappingTtlMs > 0;
  return isLimited && !sameJson(limitsOf(original), limitsOf(copy));
}

/**
 * Returns a path at which the copy escapes, or undefined. The paths of each Acl are relative to its own folder.
 *
 * At most one rule of each Acl decides a path. The most general path of the same depth that matches both of those rules matches
 * no further rule, so the same two decide it. It is therefore enough to try that path for each pair of rules and each depth.
 */
export function* findEscape(
  original: Acl,
  copy: Acl,
  operations: readonly Capability[],
): Steps<string | undefined> {
  const patternsOf = (acl: Acl) => [...new Set(['*', ...acl.rulePaths()])].map(parsePattern);
  const [ours, theirs] = [patternsOf(original), patternsOf(copy)];
  const depthMax = [...ours, ...theirs].reduce((max, { segments }) => Math.max(max, segments.length), 0) + 2;
  for (const one of ours) {
    for (const other of theirs) {
      for (let depth = 1; depth <= depthMax; depth++) {
        const path = mostGeneral([one, other], depth);
        if (path === undefined) continue;
        if (escapes(original.permissions({ path }), copy.permissions({ path }), operations)) return path;
        yield;
      }
    }
    yield;
  }
  return undefined;
}

/** The most general path of `depth` segments that matches all patterns; undefined if there is none. */
function mostGeneral(patterns: readonly Pattern[], depth: number): string | undefined {
  if (
    patterns.some(({ segments, glob }) => (glob ? depth <= segments.length : depth !== segments.length + 1))
  )
    return undefined;
  const path: string[] = [];
  for (let at = 0; at < depth; at++) {
    const demands = patterns.map((pattern) => segmentConstraintAt(pattern, at));
    const longest = demands.reduce((a, b) => (b.text.length > a.text.length ? b : a));
    const segment = demands.find(({ isExact }) => isExact)?.text ?? longest.text + UNNAMED;
    if (!demands.every(({ text, isExact }) => (isExact ? segment === text : segment.startsWith(text))))
      return undefined;
    path.push(segment);
  }
  return path.join('/');
}

/** What the segment number `at` has to be, or to begin with. */
function segmentConstraintAt({ segments, last, glob }: Pattern, at: number) {
  const text = segments[at] ?? (at === segments.length ? last : '');
  if (glob && at >= segments.length) return { text, isExact: false };
  return text === '+' ? { text: '', isExact: false } : { text, isExact: true };
}

/** The parameter constraints and wrapping TTLs of a rule, in a form that can be compared. */
export function limitsOf(rule: Permissions): unknown {
  return [
    Object.fromEntries(rule.allowedParameters ?? []),
    Object.fromEntries(rule.deniedParameters ?? []),
    [...rule.requiredParameters].sort(),
    rule.minWrappingTtlMs,
    rule.maxWrappingTtlMs,
  ];
}
