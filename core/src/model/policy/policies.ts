/** Stored policies: one document each below `shared/core/policy/acl/`. */

import { assert } from '../../base/assert.ts';
import { sameJson } from '../../base/json.ts';
import { Memory } from '../../base/memory.ts';
import { type Pace, UNPACED } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { type Feature, featureKey } from '../../storage/ledger/features.ts';
import { compiledPolicy } from './compiled-policy.ts';
import { CONTROL_GROUP_POLICY, DEFAULT_POLICY, RESPONSE_WRAPPING_POLICY } from './default-policies.ts';
import { IMMUTABLE_POLICIES, NON_ASSIGNABLE_POLICIES, policyName } from './names.ts';
import type { Matching } from './rule-index.ts';

export const POLICY_PREFIX = 'shared/core/policy/acl/';
/** Keys read at a time. It only limits memory. */
const SCAN_PAGE = 1000;

/** The optional settings of a policy. */
export type PolicySettings = Matching & {
  /** RFC 3339. */
  readonly expiration?: string | undefined;
  readonly needsCas?: true | undefined;
  /** The policy came with a restriction that cannot be enforced, and grants nothing. */
  readonly isClosed?: true | undefined;
};

/** Older versions write neither. An absent version is 1. */
type Revision = { readonly version?: number | undefined; readonly modified?: string | undefined };

export type PolicyEntry = PolicySettings & Revision & { readonly policy: string };

export type PolicyWrite = {
  readonly pace?: Pace;
  /** Caches the compiled policy. */
  readonly memory?: Memory;
  readonly settings?: PolicySettings & Revision;
  readonly useFeature?: (feature: Feature) => Promise<void>;
};

export type StoredPolicy = PolicySettings &
  Revision & {
    readonly name: string;
    /** The policy text, as written. */
    readonly text: string;
  };

function keyOf(name: string): string {
  return POLICY_PREFIX + policyName(name);
}

/** The policy `name`; `root` has no text. Undefined when there is none, or it has expired by `now`. */
export async function getPolicy(
  tx: ReadTx,
  name: string,
  now: number = -Infinity,
): Promise<StoredPolicy | undefined> {
  if (policyName(name) === 'root') return tx.namespace ? undefined : { name: 'root', text: '' };
  const stored = await getFrozenJson<PolicyEntry>(tx, keyOf(name));
  if (stored === undefined || expireTimeOf(stored) <= now) return undefined;
  const { policy: text, ...settings } = stored;
  return { name: policyName(name), text, ...settings };
}

/** Infinity for a policy that does not expire. */
export function expireTimeOf({ expiration }: PolicySettings): number {
  return expiration === undefined ? Infinity : Date.parse(expiration);
}

/** 0 when there is no policy. */
export function versionOf(policy: Revision | undefined): number {
  return policy === undefined ? 0 : (policy.version ?? 1);
}

export function settingsOf(policy: PolicySettings): PolicySettings {
  const { semantics, allowsSlashes, allowsWildcards, expiration, needsCas, isClosed } = policy;
  return { semantics, allowsSlashes, allowsWildcards, expiration, needsCas, isClosed };
}

/** Whether both have the same text and settings. The version and modification time are ignored. */
export function isSamePolicy(a: PolicyEntry, b: PolicyEntry): boolean {
  return a.policy === b.policy && sameSettings(a, b);
}

export function sameSettings(a: PolicySettings, b: PolicySettings): boolean {
  return sameJson(settingsOf(a), settingsOf(b));
}

/**
 * Validates and writes a policy, and returns warnings for its author. Throws Refusal 400 for the built-in ones and for errors in
 * the text.
 */
export async function putPolicy(
  tx: Tx,
  name: string,
  text: string,
  { pace = UNPACED, memory = new Memory(), settings = {}, useFeature }: PolicyWrite = {},
): Promise<readonly string[]> {
  const lower = policyName(name);
  if (lower === '') throw badRequest('policy name must be provided in the URL');
  if (IMMUTABLE_POLICIES.has(lower)) throw badRequest(`cannot update "${lower}" policy`);
  const source = { ...settings, name: lower, text, prefix: '' };
  const { warnings } = await compiledPolicy(memory, tx.namespace, source, pace);
  const { expiration, ...others } = settingsOf(settings);
  if (expiration !== undefined) {
    assert(useFeature !== undefined, 'a policy that expires sets the flag that `listLivePolicies` reads');
    await useFeature('policy-expiry');
  }
  const { version, modified } = settings;
  putJson(tx, keyOf(lower), { policy: text, ...others, expiration, version, modified });
  return warnings;
}

/** Removes a policy; without effect when there is none. Throws Refusal 400 for those that must stay. */
export async function deletePolicy(tx: Tx, name: string): Promise<void> {
  const lower = policyName(name);
  if (lower === 'default') throw badRequest('cannot delete default policy');
  if (IMMUTABLE_POLICIES.has(lower)) throw badRequest(`cannot delete "${lower}" policy`);
  tx.delete(keyOf(lower));
}

/** Names of all policies that may be assigned, sorted. In the root namespace `root` is at the end. */
export async function listPolicies(tx: ReadTx): Promise<readonly string[]> {
  const names: string[] = [];
  let page: readonly string[];
  do {
    const last = names.at(-1);
    page = await tx.scan(POLICY_PREFIX, SCAN_PAGE, last === undefined ? undefined : POLICY_PREFIX + last);
    names.push(...page.map((key) => key.slice(POLICY_PREFIX.length)));
  } while (page.length === SCAN_PAGE);
  return [...names.filter((name) => !NON_ASSIGNABLE_POLICIES.has(name)), ...(tx.namespace ? [] : ['root'])];
}

/** Like `listPolicies`, without those that have expired. */
export async function listLivePolicies(tx: ReadTx, now: number, pace: Pace): Promise<readonly string[]> {
  const names = await listPolicies(tx);
  if ((await tx.get(featureKey('policy-expiry'))) === undefined) return names;
  const live: string[] = [];
  for (const name of names) {
    if ((await getPolicy(tx, name, now)) !== undefined) live.push(name);
    await pace();
  }
  return live;
}

/**
 * Writes the built-in policies of a new cluster or namespace. The operator's own `default` is kept; the immutable ones are
 * updated to this version's text.
 */
export async function createDefaultPolicies(tx: Tx): Promise<void> {
  if ((await tx.get(keyOf('default'))) === undefined)
    putJson(tx, keyOf('default'), { policy: DEFAULT_POLICY });
  putJson(tx, keyOf('response-wrapping'), { policy: RESPONSE_WRAPPING_POLICY });
  putJson(tx, keyOf('control-group'), { policy: CONTROL_GROUP_POLICY });
}
