/** The deprecated names of the token_* fields. They are still accepted, and shown for roles that were written with them. */
import { badRequest } from '../../base/refusal.ts';
import type { Json } from '../../model/logical/request.ts';
import { sanitizePolicies } from '../../model/tokens/policies.ts';
import {
  type GivenTokenFields,
  NO_PARAMETERS,
  shownTokenFields,
  type TokenParameters,
  withTokenFields,
} from './token-parameters.ts';

export type OldTokenField = 'policies' | 'num_uses' | 'ttl' | 'max_ttl' | 'period' | 'bound_cidrs';

/** The last two fields of a role or configuration. `oldNames` are the deprecated fields that a read shows. */
export type TokenSettings = { readonly token: TokenParameters; readonly oldNames: readonly OldTokenField[] };

type Given = GivenTokenFields & {
  readonly policies?: readonly string[] | undefined;
  readonly num_uses?: number | undefined;
  readonly ttl?: number | undefined;
  readonly max_ttl?: number | undefined;
  readonly period?: number | undefined;
  readonly bound_cidrs?: readonly string[] | undefined;
};

const OLD: readonly OldTokenField[] = ['policies', 'num_uses', 'ttl', 'max_ttl', 'period', 'bound_cidrs'];

const TYPES: ReadonlySet<string> = new Set(['', 'default', 'service', 'batch']);

/**
 * Returns `before` updated with the fields given under current or deprecated names; current ones win. Policies are sorted and
 * lowercased. Throws Refusal 400 with Vault's message for invalid values.
 */
export function tokenAfter(before: TokenParameters, given: Given): TokenParameters {
  const { token_type: type = '' } = given;
  // The other valid types leave the decision to the mount, as "default" does.
  if (!TYPES.has(type)) throw badRequest(`invalid 'token_type' value "${type}"`);
  const policies = given.token_policies ?? given.policies;
  return withTokenFields(before, {
    ...given,
    token_policies: policies && sanitizePolicies(policies, false),
    token_num_uses: given.token_num_uses ?? given.num_uses,
    token_ttl: given.token_ttl ?? given.ttl,
    token_max_ttl: given.token_max_ttl ?? given.max_ttl,
    token_period: given.token_period ?? given.period,
    token_bound_cidrs: given.token_bound_cidrs ?? given.bound_cidrs,
  });
}

/** Returns the deprecated names in use after a write: those given, and those already in use whose current name was not given. */
export function oldNamesAfter(before: readonly OldTokenField[], given: Given): readonly OldTokenField[] {
  return OLD.filter(
    (name) => given[name] !== undefined || (before.includes(name) && given[`token_${name}`] === undefined),
  );
}

/** Applies `tokenAfter` and `oldNamesAfter` to an entry, which is undefined if it is new. */
export function tokenSettingsAfter(before: TokenSettings | undefined, given: Given): TokenSettings {
  return {
    token: tokenAfter(before?.token ?? NO_PARAMETERS, given),
    oldNames: oldNamesAfter(before?.oldNames ?? [], given),
  };
}

/** Returns the token fields of a read, and again under each deprecated name in use, unless its value is empty. */
export function shownTokenSettings({ token, oldNames }: TokenSettings): Json {
  const shown = shownTokenFields(token);
  const isSet = (value: unknown) => (Array.isArray(value) ? value.length : Number(value)) > 0;
  const old = oldNames.map((name) => [name, shown[`token_${name}`]]).filter(([, value]) => isSet(value));
  return { ...shown, ...Object.fromEntries(old) };
}
