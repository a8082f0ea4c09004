/** Stored policies: one document each below `shared/core/policy/acl/`. */

import { Memory } from '../../base/memory.ts';
import { type Pace, UNPACED } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { compiledPolicy } from './compiled-policy.ts';
import { CONTROL_GROUP_POLICY, DEFAULT_POLICY, RESPONSE_WRAPPING_POLICY } from './default-policies.ts';
import { IMMUTABLE_POLICIES, NON_ASSIGNABLE_POLICIES, policyName } from './names.ts';

export const POLICY_PREFIX = 'shared/core/policy/acl/';
/** Keys read at a time; only a matter of memory. */
const SCAN_PAGE = 1000;

export type StoredPolicy = {
  readonly name: string;
  /** As it was written. */
  readonly text: string;
};

function keyOf(name: string): string {
  return POLICY_PREFIX + policyName(name);
}

/** The policy `name`; `root` has no text. Undefined when there is none. */
export async function getPolicy(tx: ReadTx, name: string): Promise<StoredPolicy | undefined> {
  if (policyName(name) === 'root') return tx.namespace ? undefined : { name: 'root', text: '' };
  const stored = await getFrozenJson<{ policy: string }>(tx, keyOf(name));
  return stored === undefined ? undefined : { name: policyName(name), text: stored.policy };
}

/**
 * Writes a policy after checking its text; gives what its author should know. Throws Refusal 400 for the built-in ones
 * and for mistakes in the text. The compiled policy is cached in `memory`.
 */
export async function putPolicy(
  tx: Tx,
  name: string,
  text: string,
  pace: Pace = UNPACED,
  memory: Memory = new Memory(),
): Promise<readonly string[]> {
  const lower = policyName(name);
  if (lower === '') throw badRequest('policy name must be provided in the URL');
  if (IMMUTABLE_POLICIES.has(lower)) throw badRequest(`cannot update "${lower}" policy`);
  const { warnings } = await compiledPolicy(memory, tx.namespace, { name: lower, text, prefix: '' }, pace);
  putJson(tx, keyOf(lower), { policy: text });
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

/**
 * Writes the built-in policies of a new cluster or namespace. The operator's own `default` is kept; those that nobody can
 * change are brought to this program's text.
 */
export async function createDefaultPolicies(tx: Tx): Promise<void> {
  if ((await tx.get(keyOf('default'))) === undefined)
    putJson(tx, keyOf('default'), { policy: DEFAULT_POLICY });
  putJson(tx, keyOf('response-wrapping'), { policy: RESPONSE_WRAPPING_POLICY });
  putJson(tx, keyOf('control-group'), { policy: CONTROL_GROUP_POLICY });
}
