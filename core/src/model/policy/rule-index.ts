/**
 * An index of policy rules by path, stored as a sorted array. The paths with a common prefix are a span of it, so it is searched
 * like a trie without the memory of one. A lookup visits a span at most once: its cost is bounded by the size of the policies,
 * whatever they and the path hold. Nothing is turned into a regular expression.
 */

import { moreSpecific, type Pattern, parsePattern } from '@holdfast/api/policy-pattern';
import type { PolicySemantics } from '@holdfast/api/policy-semantics';
import { partitionPoint } from '../../base/binary-search.ts';
import { dataBytes, detached, REFERENCE_BYTES, textBytes } from '../../base/footprint.ts';
import type { Steps } from '../../base/pace.ts';
import { type StepMeter, UNMETERED } from '../../base/step-meter.ts';
import { mergePermissions, type Permissions } from './permissions.ts';
import type { PathRule } from './policy.ts';
import { type Rendered, renderTemplate, type TemplateIdentity } from './template.ts';

/**
 * The settings of a policy that change what its rules match. `semantics` names the product whose matching rules a migrated policy
 * keeps. The others allow slashes or wildcards in template values. Each is absent by default.
 */
export type Matching = {
  readonly semantics?: Exclude<PolicySemantics, 'holdfast'> | undefined;
  readonly allowsSlashes?: true | undefined;
  readonly allowsWildcards?: true | undefined;
};

/** A rule, and the name of its policy where audit lines are to show it. */
export type NamedRule = PathRule & { readonly policy?: string; readonly matching?: Matching };

/** A rule, or several rules for one path merged into one. Several indexes may share an entry. */
export type RuleEntry = {
  /** Without its leading slash, if it `hasSlash`. */
  readonly text: string;
  readonly hasSlash: boolean;
  readonly value: Permissions;
  /** The name of the rule's policy, or the rules that were merged into this entry. */
  readonly origin: string | undefined | readonly RuleEntry[];
  /** The semantics of a single rule. */
  readonly semantics?: PolicySemantics;
};

export type RuleIndex = {
  /** By text, each text once. */
  readonly sorted: readonly RuleEntry[];
  /** The entries of each policy, in the order of its text. */
  readonly written: readonly (readonly RuleEntry[])[];
  /** The entries with upper-case characters, which may match a case-insensitive name. */
  readonly capitalized: readonly RuleEntry[];
  /** Its memory, without the permissions of single rules and the entries of other indexes. */
  readonly bytes: number;
};

export type Match = { readonly pattern: Pattern; readonly entry: RuleEntry };

/** The entries from `low` to before `high`. Their first `offset` characters match the first `at` of the path. */
type Span = { readonly low: number; readonly high: number; readonly offset: number; readonly at: number };

/** Rules that are compiled, and that are merged, in one step. */
const STEP_RULES = 500;
const STEP_MERGED = 8192;
const INDEX_BYTES = 220;
const ENTRY_BYTES = 56;
/** Steps of evaluation for following one character of a path, and for one entry besides its text. */
const CHARACTER_STEPS = 2;
const ENTRY_STEPS = 10;

const [STAR, PLUS, SLASH] = [0x2a, 0x2b, 0x2f];

/** The index of `rules` for one identity. Rules whose template has no value for it do not exist. */
export function* compileRules(
  rules: Iterable<NamedRule>,
  identity: TemplateIdentity | undefined,
  spend: StepMeter = UNMETERED,
): Steps<RuleIndex> {
  const byText = new Map<string, [RuleEntry, ...RuleEntry[]]>();
  let bytes = INDEX_BYTES;
  let seen = 0;
  for (const { path, permissions, policy, matching } of rules) {
    if (++seen % STEP_RULES === 0) yield;
    const semantics = matching?.semantics;
    const rendered = renderTemplate(path, identity, spend, semantics !== undefined);
    if (rendered === undefined) continue;
    // A value with wildcards must not widen what is granted; a denial may only get wider.
    if (widensPath(rendered, matching) && !permissions.capabilities.has('deny')) continue;
    const hasSlash = rendered.path.startsWith('/');
    const text = detached(rendered.path.slice(Number(hasSlash)));
    const entry = semantics
      ? { text, hasSlash, value: permissions, origin: policy, semantics }
      : { text, hasSlash, value: permissions, origin: policy };
    if (byText.get(text)?.push(entry) === undefined) byText.set(text, [entry]);
    bytes += ENTRY_BYTES + textBytes(text) + (semantics ? 3 : 2) * REFERENCE_BYTES;
  }
  const entries: RuleEntry[] = [];
  for (const alike of byText.values()) {
    const sum = alike.length === 1 ? undefined : yield* mergeEntries(alike, spend);
    bytes += sum?.bytes ?? 0;
    if (entries.push(sum?.entry ?? alike[0]) % STEP_RULES === 0) yield;
  }
  const runs: RuleEntry[][] = [];
  for (let from = 0; from < entries.length; from += STEP_RULES) {
    if (from > 0) yield;
    runs.push(entries.slice(from, from + STEP_RULES).sort((a, b) => (a.text < b.text ? -1 : 1)));
  }
  // An array that has grown has spare capacity, and its copy has none.
  return {
    sorted: (yield* mergeRuns(runs)).slice(),
    written: [entries.slice()],
    capitalized: entries.filter(({ text }) => text !== text.toLowerCase()).slice(),
    bytes,
  };
}

/** One index for the rules of all `indexes`, at the cost of a reference for each. */
export function* joinIndexes(indexes: readonly RuleIndex[], spend: StepMeter): Steps<RuleIndex> {
  const all = yield* mergeRuns(indexes.map(({ sorted }) => sorted));
  const sorted: RuleEntry[] = [];
  let bytes = INDEX_BYTES;
  let to = 0;
  for (let first = all[0]; first !== undefined; first = all[to]) {
    const next = ++to;
    while (all[to]?.text === first.text) to += 1;
    const sum = to === next ? undefined : yield* mergeEntries([first, ...all.slice(next, to)], spend);
    bytes += sum?.bytes ?? 0;
    if (sorted.push(sum?.entry ?? first) % STEP_RULES === 0) yield;
  }
  const written = indexes.flatMap((index) => index.written).slice();
  const capitalized = indexes.flatMap((index) => index.capitalized).slice();
  bytes += REFERENCE_BYTES * (sorted.length + written.length + capitalized.length);
  return { sorted: sorted.slice(), written, capitalized, bytes };
}

/** The rule without wildcards for `path`. */
export function findExact(index: RuleIndex, path: string): Match | undefined {
  const entry = entryFor(index, path);
  if (entry === undefined) return undefined;
  const pattern = patternOf(entry);
  return isExact(pattern) ? { pattern, entry } : undefined;
}

/** The entry whose text is `path`. */
export function entryFor({ sorted }: RuleIndex, path: string): RuleEntry | undefined {
  const entry = sorted[partitionPoint(sorted, ({ text }) => text < path)];
  return entry?.text === path ? entry : undefined;
}

/** The entries whose text does not differ from `start` before its first `+` or `*`. */
export function* entriesNear({ sorted }: RuleIndex, start: string, spend: StepMeter): Generator<RuleEntry> {
  const near: (Span | undefined)[] = [];
  let span: Span | undefined = { low: 0, high: sorted.length, offset: 0, at: 0 };
  for (let at = 0; span !== undefined && at < start.length; at++) {
    spend(2 * CHARACTER_STEPS);
    near.push(narrowed(sorted, span, STAR, at), narrowed(sorted, span, PLUS, at));
    const code = start.charCodeAt(at);
    span = code === STAR || code === PLUS ? undefined : narrowed(sorted, span, code, at);
  }
  for (const { low, high } of [span, ...near].filter((one) => one !== undefined))
    for (let at = low; at < high; at++) yield sorted[at] as RuleEntry;
}

/** The cost of parsing the path of a rule, and of what a lookup then does with it. */
export function entrySteps({ text }: RuleEntry): number {
  return ENTRY_STEPS + (text.length >> 1);
}

/** The most specific rule with wildcards that matches `path`. */
export function findPattern({ sorted }: RuleIndex, path: string, spend: StepMeter): Match | undefined {
  const found: RuleEntry[] = [];
  const spans: Span[] = [{ low: 0, high: sorted.length, offset: 0, at: 0 }];
  for (let span = spans.pop(); span !== undefined; span = spans.pop()) {
    const slash = path.indexOf('/', span.at);
    const end = slash < 0 ? path.length : slash;
    spend(2 * CHARACTER_STEPS + ((end - span.at) >> 8));
    const literal = alongSegment(sorted, span, path, end, found, spend);
    // For a segment that is a plus sign, both are the same span.
    const isPlus = end === span.at + 1 && path.charCodeAt(span.at) === PLUS;
    for (const matched of [literal, isPlus ? undefined : narrowed(sorted, span, PLUS, end)]) {
      if (matched === undefined) continue;
      const below = slash < 0 ? undefined : narrowed(sorted, matched, SLASH, end + 1);
      if (below !== undefined) spans.push(below);
      if (slash < 0) addEnded(sorted, matched, found);
    }
  }
  return mostSpecific(found, spend);
}

export function patternOf({ text }: RuleEntry): Pattern {
  return parsePattern(text.startsWith('/') ? `/${text}` : text);
}

export function isExact({ glob, wildcards }: Pattern): boolean {
  return !glob && wildcards === 0;
}

/** The single rules of `entry`. */
export function rulesOf(entry: RuleEntry): readonly RuleEntry[] {
  return typeof entry.origin === 'object' ? entry.origin : [entry];
}

/** Whether a template value makes the path match more than its author wrote or allowed (GHSA-59w7-v8rr-pr4p). */
function widensPath({ path, values }: Rendered, matching: Matching | undefined): boolean {
  if (values.length > 0 && path.includes('+*')) return true;
  return values.some(
    (value) =>
      /\p{Cc}/u.test(value) ||
      (!matching?.allowsSlashes && value.includes('/')) ||
      (!matching?.allowsWildcards && /[*+]/.test(value)),
  );
}

function mostSpecific(entries: readonly RuleEntry[], spend: StepMeter): Match | undefined {
  let best: Match | undefined;
  for (const entry of entries) {
    spend(entrySteps(entry));
    const pattern = patternOf(entry);
    if (!isExact(pattern) && (best === undefined || moreSpecific(pattern, best.pattern) > 0))
      best = { pattern, entry };
  }
  return best;
}

/** Follows the characters of `path` up to `end`, and adds the rules that end with `*` on the way to `found`. */
function alongSegment(
  sorted: readonly RuleEntry[],
  from: Span,
  path: string,
  end: number,
  found: RuleEntry[],
  spend: StepMeter,
): Span | undefined {
  let span: Span | undefined = from;
  while (span !== undefined) {
    spend(CHARACTER_STEPS);
    const glob = narrowed(sorted, span, STAR, path.length);
    if (glob !== undefined) addEnded(sorted, glob, found);
    if (span.at === end) break;
    span = narrowed(sorted, span, path.charCodeAt(span.at), span.at + 1);
  }
  return span;
}

/** Adds the entry whose text ends at the span's offset to `found`, if there is one. It sorts first in its span. */
function addEnded(sorted: readonly RuleEntry[], { low, offset }: Span, found: RuleEntry[]): void {
  const entry = sorted[low];
  if (entry?.text.length === offset) found.push(entry);
}

/** The part of `span` whose next character is `code`. */
function narrowed(sorted: readonly RuleEntry[], span: Span, code: number, at: number): Span | undefined {
  const low = firstFrom(sorted, span, code);
  if (low === span.high || codeAt(sorted[low], span.offset) !== code) return undefined;
  return { low, high: firstFrom(sorted, span, code + 1), offset: span.offset + 1, at };
}

/** Where the entries begin whose next character is `code` or above. */
function firstFrom(sorted: readonly RuleEntry[], { low, high, offset }: Span, code: number): number {
  if (low === high || codeAt(sorted[low], offset) >= code) return low;
  if (codeAt(sorted[high - 1], offset) < code) return high;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (codeAt(sorted[middle], offset) < code) low = middle + 1;
    else high = middle;
  }
  return low;
}

function codeAt(entry: RuleEntry | undefined, offset: number): number {
  return entry !== undefined && offset < entry.text.length ? entry.text.charCodeAt(offset) : -1;
}

/** Merges neighbours in rounds. One by one, the constraints so far would be copied for each further rule. */
function* mergeEntries(
  alike: readonly [RuleEntry, ...RuleEntry[]],
  spend: StepMeter,
): Steps<{ readonly entry: RuleEntry; readonly bytes: number }> {
  const [first] = alike;
  const values = alike.map((entry) => entry.value);
  let merges = 0;
  for (let width = 1; width < values.length; width *= 2) {
    for (let at = 0; at + width < values.length; at += 2 * width) {
      values[at] = mergePermissions(values[at] as Permissions, values[at + width] as Permissions, spend);
      merges += width;
      if (merges < STEP_RULES) continue;
      merges = 0;
      yield;
    }
  }
  const [value = first.value] = values;
  const origin = alike.flatMap(rulesOf).slice();
  return {
    entry: { text: first.text, hasSlash: first.hasSlash, value, origin },
    bytes: 2 * ENTRY_BYTES + REFERENCE_BYTES * origin.length + (value === first.value ? 0 : dataBytes(value)),
  };
}

/** A stable merge of sorted `runs`. */
function* mergeRuns(
  runs: readonly (readonly RuleEntry[])[],
  work = { done: 0 },
): Steps<readonly RuleEntry[]> {
  if (runs.length <= 1) return runs[0] ?? [];
  const left = yield* mergeRuns(runs.slice(0, runs.length >> 1), work);
  const right = yield* mergeRuns(runs.slice(runs.length >> 1), work);
  const merged: RuleEntry[] = [];
  for (let l = 0, r = 0; ;) {
    const a = left[l];
    const b = right[r];
    if (a === undefined || b === undefined) return merged.concat(left.slice(l), right.slice(r));
    const isLeft = a.text <= b.text;
    merged.push(isLeft ? a : b);
    if (isLeft) l += 1;
    else r += 1;
    if (++work.done % STEP_MERGED === 0) yield;
  }
}
