/** Looks up claims by name or by JSON pointer (RFC 6901), and checks them against a role's bound claims. */

import { matcherOf } from '@holdfast/api/glob';
import { pointerPath, valueAt } from '../../../base/json-pointer.ts';
import { textAt } from '../../../base/parsed.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { StepMeter } from '../../../base/step-meter.ts';
import type { Claims } from '../jose/signed-token.ts';
import type { Role } from './role.ts';

type Scalar = string | number | boolean;

/** Returns the claim `name`, which is a JSON pointer if it starts with a slash. A null claim gives undefined. */
export function claimAt(claims: Claims, name: string): unknown {
  return valueAt(claims, pathOf(name)) ?? undefined;
}

/** Returns the value of the role's user claim. Throws Refusal 400 unless it is a non-empty string. */
export function userOf({ userClaim, userClaimIsPointer }: Role, claims: Claims): string {
  const user = userClaimIsPointer ? claimAt(claims, userClaim) : (claims[userClaim] ?? undefined);
  if (user === undefined) throw badRequest(`claim "${userClaim}" not found in token`);
  if (typeof user !== 'string') throw badRequest(`claim "${userClaim}" could not be converted to string`);
  if (user === '') throw badRequest(`claim "${userClaim}" is empty`);
  return user;
}

/** The endpoint of a distributed claim (OpenID Connect Core, section 5.6.2), or ''. */
export function claimSourceOf(claims: Claims, name: string): string {
  const source = textAt(claims, '_claim_names', ...pathOf(name));
  return source && textAt(claims, '_claim_sources', source, 'endpoint');
}

/**
 * The end of a message about the missing claim `name`, when the token says that it was left out for its size; otherwise empty.
 * Entra ID then sends a distributed claim or `hasgroups`.
 */
export function overageOf(claims: Claims, name: string): string {
  const [first = ''] = pathOf(name);
  const isDistributed = Object.hasOwn(Object(claims['_claim_names']), first);
  if (!isDistributed && !(first === 'groups' && String(claims['hasgroups']) === 'true')) return '';
  return ': the issuer left it out because the user is in too many groups (Entra ID groups overage); have it send only the groups assigned to the application, use app roles, or fetch the groups with provider_config';
}

/** Returns a copy of the claims in which the claim `name` is set to `value`. */
export function withClaim(claims: Claims, name: string, value: unknown): Claims {
  const replace = (inside: unknown, [first, ...rest]: readonly string[]): unknown => {
    if (first === undefined) return value;
    const fields: Claims = typeof inside === 'object' ? { ...inside } : {};
    return { ...fields, [first]: replace(fields[first], rest) };
  };
  return replace(claims, pathOf(name)) as Claims;
}

function pathOf(name: string): readonly string[] {
  return pointerPath(name) ?? [name];
}

/** Returns a list as it is and a string, number or boolean as a list of one; undefined for anything else. */
export function listOf(value: unknown): readonly unknown[] | undefined {
  if (Array.isArray(value)) return value;
  return isScalar(value) ? [value] : undefined;
}

export function isScalar(value: unknown): value is Scalar {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
}

/** Throws Refusal 400 with Vault's message for the first claim that does not match the role's bound claims. */
export function checkBoundClaims(
  bound: Claims,
  type: 'string' | 'glob',
  claims: Claims,
  spend: StepMeter,
): void {
  for (const [name, wanted] of Object.entries(bound)) {
    spend(name.length);
    const found = claimAt(claims, name);
    if (found === undefined) throw wrongClaims(`claim "${name}" is missing${overageOf(claims, name)}`);
    const values = listOf(found);
    if (values === undefined) throw wrongClaims(`claim "${name}" is not a string, bool, int or list`);
    const allowed = listOf(wanted) ?? [];
    spend(values.length + allowed.length);
    if (!values.some(type === 'glob' ? globTest(allowed, spend) : equalityTest(allowed))) {
      throw wrongClaims(`claim "${name}" does not match any associated bound claim values`);
    }
  }
}

function wrongClaims(reason: string) {
  return badRequest(`error validating claims: ${reason}`);
}

function globTest(allowed: readonly unknown[], spend: StepMeter): (value: unknown) => boolean {
  const matches = matcherOf(
    allowed.filter((pattern) => typeof pattern === 'string'),
    spend,
  );
  return (value) => typeof value === 'string' && matches(value);
}

function equalityTest(allowed: readonly unknown[]): (value: unknown) => boolean {
  const listed = new Set(allowed);
  return (value) => {
    // Larger numbers lose precision, so adjacent values would compare equal.
    if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) return false;
    return isScalar(value) && listed.has(value);
  };
}
