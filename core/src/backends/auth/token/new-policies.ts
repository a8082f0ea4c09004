/** Determines the policies of a token created through auth/token, or refuses its creation. */

import { matcherOf } from '@holdfast/api/glob';
import { badRequest } from '../../../base/refusal.ts';
import type { StepMeter } from '../../../base/step-meter.ts';
import { NON_ASSIGNABLE_POLICIES } from '../../../model/policy/names.ts';
import { sanitizePolicies } from '../../../model/tokens/policies.ts';
import type { TokenRole } from './role.ts';

export type PolicyRequest = {
  /** As given; empty when none were. */
  readonly policies: readonly string[];
  readonly noDefaultPolicy: boolean;
  readonly parentPolicies: readonly string[];
  readonly sudo: boolean;
  readonly role: TokenRole | undefined;
  readonly spend: StepMeter;
};

/** Returns the new token's policies. Throws Refusal 400 with Vault's messages. Does not check the rules for `root`. */
export function newTokenPolicies(request: PolicyRequest): readonly string[] {
  const { policies, addDefault } = chosen(request);
  const sanitized = sanitizePolicies(policies, addDefault);
  const final = request.noDefaultPolicy ? sanitized.filter((name) => name !== 'default') : sanitized;
  for (const name of final) {
    if (NON_ASSIGNABLE_POLICIES.has(name)) throw badRequest(`cannot assign policy "${name}"`);
  }
  return final;
}

function chosen(request: PolicyRequest): {
  readonly policies: readonly string[];
  readonly addDefault: boolean;
} {
  const { role, parentPolicies } = request;
  if (role !== undefined && restricts(role)) return { policies: byRole(request, role), addDefault: false };
  // If none are requested, use the parent's, with "default" only if the parent has it.
  if (request.policies.length === 0) return { policies: parentPolicies, addDefault: false };
  if (request.sudo) return { policies: request.policies, addDefault: !request.noDefaultPolicy };
  const parents = new Set(sanitizePolicies(parentPolicies, false));
  if (!sanitizePolicies(request.policies, false).every((name) => parents.has(name))) {
    throw badRequest('child policies must be subset of parent');
  }
  return { policies: request.policies, addDefault: !request.noDefaultPolicy && parents.has('default') };
}

function restricts(role: TokenRole): boolean {
  return [
    role.allowedPolicies,
    role.allowedPoliciesGlob,
    role.disallowedPolicies,
    role.disallowedPoliciesGlob,
  ].some((list) => list.length > 0);
}

/** If a role has policy lists, they alone decide, whatever policies the parent has. */
function byRole(request: PolicyRequest, role: TokenRole): readonly string[] {
  const among = (names: readonly string[], globs: readonly string[]) => {
    const [listed, matches] = [new Set(names), matcherOf(globs, request.spend)];
    return (name: string) => listed.has(name) || matches(name);
  };
  const isDisallowed = among(role.disallowedPolicies, role.disallowedPoliciesGlob);
  const addDefault = !request.noDefaultPolicy && !role.noDefaultPolicy && !isDisallowed('default');
  const requested = request.policies.length === 0 ? [] : sanitizePolicies(request.policies, addDefault);
  const limited = role.allowedPolicies.length > 0 || role.allowedPoliciesGlob.length > 0;
  const allowed = sanitizePolicies(role.allowedPolicies, addDefault);
  const final =
    requested.length > 0
      ? requested
      : limited
        ? allowed
        : sanitizePolicies(request.parentPolicies, addDefault);
  if (limited && requested.length > 0) {
    if (!requested.every(among(allowed, role.allowedPoliciesGlob))) {
      throw badRequest(
        `token policies (${quoted(requested)}) must be subset of the role's allowed policies ` +
          `(${quoted(allowed)}) or glob policies (${quoted(role.allowedPoliciesGlob)})`,
      );
    }
  }
  for (const name of final) {
    if (isDisallowed(name)) {
      throw badRequest(`token policy "${name}" is disallowed by this role`);
    }
  }
  return final;
}

/** Go's %q of a list: ["a" "b"]. */
function quoted(names: readonly string[]): string {
  return `[${names.map((name) => `"${name}"`).join(' ')}]`;
}
