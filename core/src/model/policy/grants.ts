/**
 * The rules of a policy, simplified so that two of them can be compared. Each comparison is conservative: in doubt, it reports
 * that a rule may apply.
 */

import { parsePattern } from '@holdfast/api/policy-pattern';
import { type Pace, runPaced } from '../../base/pace.ts';
import { Refusal } from '../../base/refusal.ts';
import { limitsOf } from './escape.ts';
import { isTemplated, readPolicy } from './policy.ts';

/** The paths that a rule may match. */
export type PathRange = {
  /** The text before its first wildcard or template. */
  readonly stem: string;
  readonly matches: 'stem' | 'all-below' | 'some-below';
};

export type Grant = PathRange & {
  readonly id: string;
  /** Each pattern of `subscribe_event_types` counts as one. */
  readonly capabilities: ReadonlySet<string>;
  /** Its parameter constraints and wrapping TTLs, as text. */
  readonly limits: string;
};

export const ALL_PATHS: PathRange = { stem: '', matches: 'all-below' };

/** A limit, because every rule is compared with every other. */
const RULES_MAX = 300;

/**
 * Parses a policy into simplified rules. Undefined if it cannot be compared: it is invalid, has too many rules, or has a rule
 * that expires.
 */
export async function grantsOf(text: string, pace: Pace): Promise<readonly Grant[] | undefined> {
  const policy = await runPaced(readPolicy(text), pace).catch((error: unknown) => {
    if (!(error instanceof Refusal)) throw error;
  });
  if (policy === undefined || policy.rules.length > RULES_MAX) return undefined;
  if (policy.rules.some(({ expireTime }) => expireTime !== undefined)) return undefined;
  return policy.rules.map((rule) => {
    const { text: path, firstWildcard, glob, wildcards } = parsePattern(rule.path[0]?.text ?? '');
    const { capabilities, eventTypes } = rule.permissions;
    const isPlain = wildcards === 0 && !isTemplated(rule);
    return {
      id: JSON.stringify(rule.path),
      stem: path.slice(0, firstWildcard),
      matches: isPlain ? (glob ? 'all-below' : 'stem') : 'some-below',
      capabilities: new Set([...capabilities, ...eventTypes.map((type) => `event ${type}`)]),
      limits: JSON.stringify(limitsOf(rule.permissions)),
    };
  });
}

/** Whether some path may be in both ranges. */
export function overlap(a: PathRange, b: PathRange): boolean {
  const reaches = (rule: PathRange, { stem }: PathRange) =>
    rule.matches === 'stem' ? stem === rule.stem : stem.startsWith(rule.stem);
  return reaches(a, b) || reaches(b, a);
}

/**
 * Returns the path ranges in which the policy `text` may allow something that `other` does not. An empty text stands for an
 * absent policy.
 */
export async function mayAllowMore(text: string, other: string, pace: Pace): Promise<readonly PathRange[]> {
  const [ours, theirs] = [await grantsOf(text, pace), await grantsOf(other, pace)];
  if (ours === undefined || theirs === undefined) return [ALL_PATHS];
  const twinsOf = (rule: Grant, rules: readonly Grant[]) => rules.filter(({ id }) => id === rule.id);
  const added = ours.filter((rule) => {
    const twins = twinsOf(rule, theirs);
    return twins.length === 0 ? !denies(rule) : twins.some((twin) => allowsMore(rule, twin));
  });
  // A more specific rule replaces a general one, and a denial also holds against other policies.
  const removed = theirs.filter(
    (rule) =>
      twinsOf(rule, ours).length === 0 &&
      (denies(rule) || ours.some((general) => overlap(general, rule) && allowsMore(general, rule))),
  );
  return [...added, ...removed];
}

/**
 * Whether somebody who also has the rules `other` may gain when a policy changes from `before` to `after`. The most specific rule
 * of all its policies decides, so a removed rule may uncover a broader one, and a new rule may override one that allows less.
 */
export function mayGainBeside(
  other: readonly Grant[],
  before: readonly Grant[],
  after: readonly Grant[],
): boolean {
  const missingFrom = (all: readonly Grant[]) => (rule: Grant) => !all.some(({ id }) => id === rule.id);
  const coveredBy = (rule: Grant) =>
    other.filter(
      (one) =>
        overlap(one, rule) &&
        !(rule.matches === 'all-below' && (one.matches === 'stem' || one.stem.length > rule.stem.length)),
    );
  const removed = before.filter(missingFrom([...after, ...other]));
  return (
    removed.some((rule) => coveredBy(rule).some((one) => allowsMore(one, rule))) ||
    after.filter(missingFrom(before)).some((rule) => coveredBy(rule).some((one) => allowsMore(rule, one)))
  );
}

function denies({ capabilities }: Grant): boolean {
  return capabilities.has('deny');
}

function allowsMore(rule: Grant, than: Grant): boolean {
  return (
    !denies(rule) &&
    (denies(than) || rule.limits !== than.limits || !rule.capabilities.isSubsetOf(than.capabilities))
  );
}
