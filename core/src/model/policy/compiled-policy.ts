/** Compiles policies and caches them by their text, so that a write, its first use and concurrent requests share one compilation. */

import type { Charge } from '../../base/charge.ts';
import { FairQueue } from '../../base/fair-queue.ts';
import { dataBytes, detached, REFERENCE_BYTES, textBytes } from '../../base/footprint.ts';
import { POLICY_TEXT_CACHE_BYTES_MAX } from '../../base/limits.ts';
import type { Memory, Slot } from '../../base/memory.ts';
import type { Namespace } from '../../base/namespace.ts';
import { type Pace, runPaced, type Steps } from '../../base/pace.ts';
import { Refusal } from '../../base/refusal.ts';
import { SharedCache } from '../../base/shared-cache.ts';
import { ownerOf } from '../../base/shares.ts';
import { onlyHasCapabilities, type Permissions } from './permissions.ts';
import { isTemplated, type ParsedPolicy, readPolicy } from './policy.ts';
import { compileRules, type Matching, type NamedRule, type RuleIndex } from './rule-index.ts';

export type PolicySource = Matching & {
  readonly name: string;
  readonly text: string;
  /** Prepended to the path of each rule. */
  readonly prefix: string;
  /** The policy was migrated with a restriction that cannot be enforced, so it grants nothing. */
  readonly isClosed?: true | undefined;
  /** Rules that expire by this time are left out. */
  readonly asOf?: number | undefined;
};

export type CompiledPolicy = {
  /** The rules without templates. */
  readonly fixed: RuleIndex;
  readonly templated: readonly NamedRule[];
  readonly warnings: readonly string[];
  /** When its rules expire, as `Acl.expiries`. */
  readonly expiries: readonly number[] | undefined;
  /** Set for a policy with `isClosed` that cannot be parsed. It must be assumed to deny everything. */
  readonly isUnreadable: boolean;
  readonly bytes: number;
};

const BY_TEXT: Slot<SharedCache<Promise<CompiledPolicy>>> = {
  create: () => new SharedCache(POLICY_TEXT_CACHE_BYTES_MAX),
};

/** One for each combination of capabilities, so 1025 at most. */
const PLAIN_PERMISSIONS: Slot<Map<string, Permissions>> = { create: () => new Map() };

const LONG_TEXTS: Slot<FairQueue> = { create: () => new FairQueue(1) };
const SHORT_TEXT_LENGTH_MAX = 16 * 1024;

/** Memory of a policy besides its rules, and of its slot in the cache. */
const POLICY_BYTES = 150;
const CACHE_SLOT_BYTES = 500;
const STEP_RULES = 500;

/**
 * Runs `work`, which parses the policy `text`. Its syntax tree may take a hundred times the text's memory, so long texts are
 * parsed one at a time, and namespaces take turns.
 */
export function parseInTurn<T>(
  memory: Memory,
  namespace: Namespace | undefined,
  text: string,
  work: () => Promise<T>,
): Promise<T> {
  return text.length <= SHORT_TEXT_LENGTH_MAX
    ? work()
    : memory.of(LONG_TEXTS).run(ownerOf(namespace, ''), work);
}

/**
 * Returns the compiled form of `source`, from the cache if possible. Rejects with Refusal 400 for an invalid text. Of the requests
 * that share a compilation, the one that began it is charged for its memory.
 */
export function compiledPolicy(
  memory: Memory,
  namespace: Namespace | undefined,
  source: PolicySource,
  pace: Pace,
  charge?: Charge,
): Promise<CompiledPolicy> {
  const byText = memory.of(BY_TEXT);
  const { name, prefix, semantics, allowsSlashes, allowsWildcards, isClosed, asOf } = source;
  const settings = [name, prefix, semantics, allowsSlashes, allowsWildcards, isClosed, asOf];
  const key = JSON.stringify(settings) + source.text;
  const known = byText.get(key);
  if (known !== undefined) return known;
  const policy = parseInTurn(memory, namespace, source.text, () =>
    runPaced(compilePolicy(source, memory.of(PLAIN_PERMISSIONS)), pace),
  );
  const keep = (bytes: number) =>
    byText.set(ownerOf(namespace, ''), key, policy, CACHE_SLOT_BYTES + textBytes(key) + bytes);
  keep(0);
  policy.then(
    ({ bytes }) => keep(bytes),
    () => byText.delete(key),
  );
  return policy.then((compiled) => {
    charge?.add(compiled.bytes);
    return compiled;
  });
}

/** Merges expiry times: each once, ascending; undefined for none. */
export function joinExpiries(
  all: readonly (readonly number[] | number | undefined)[],
): readonly number[] | undefined {
  const times = all.filter((one) => one !== undefined).flat();
  return times.length === 0 ? undefined : [...new Set(times)].sort((a, b) => a - b);
}

function* readClosed(text: string): Steps<ParsedPolicy | undefined> {
  try {
    return yield* readPolicy(text, new Map(), true);
  } catch (error) {
    if (error instanceof Refusal) return undefined;
    throw error;
  }
}

function* compilePolicy(
  { name, text, prefix, semantics, allowsSlashes, allowsWildcards, isClosed, asOf = -Infinity }: PolicySource,
  plain: Map<string, Permissions>,
): Steps<CompiledPolicy> {
  const parsed = yield* isClosed ? readClosed(text) : readPolicy(text, plain);
  const rules = parsed?.rules.filter(({ expireTime = Infinity }) => expireTime > asOf) ?? [];
  const warnings = parsed?.warnings ?? [];
  const expiries = joinExpiries(rules.map(({ expireTime }) => expireTime));
  const matching = { semantics, allowsSlashes, allowsWildcards };
  const policy = detached(name);
  const [literal, templated]: [NamedRule[], NamedRule[]] = [[], []];
  let [templateBytes, constraintBytes] = [0, 0];
  for (const [at, rule] of rules.entries()) {
    const { permissions } = rule;
    const path = prefix === '' ? rule.path : [{ kind: 'text', text: prefix } as const, ...rule.path];
    if (isTemplated(rule)) {
      templated.push({ path: detached(path), permissions, policy, matching });
      templateBytes += dataBytes(path);
    } else {
      literal.push({ path, permissions, policy, matching });
    }
    if (isClosed || !onlyHasCapabilities(permissions)) constraintBytes += dataBytes(permissions);
    if (at % STEP_RULES === STEP_RULES - 1) yield;
  }
  // The strings of constraints are cut from the text, and keep it in memory.
  if (constraintBytes > 0) constraintBytes += textBytes(text);
  const fixed = yield* compileRules(literal, undefined);
  const bytes =
    POLICY_BYTES +
    fixed.bytes +
    templateBytes +
    constraintBytes +
    dataBytes(warnings) +
    REFERENCE_BYTES * (expiries?.length ?? 0);
  return {
    fixed,
    templated,
    warnings: detached(warnings),
    expiries,
    isUnreadable: parsed === undefined,
    bytes,
  };
}
