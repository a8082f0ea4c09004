/** The initial values of the form for a new token, and whether it would create a root token. Pure. */

/** The initial values of the form. The TTL is a working day. */
export const FIRST_VALUES: Readonly<Record<'policies' | 'ttl', string>> = { policies: 'default', ttl: '8h' };

export type RootRisk =
  /** No policy is named: the server would copy those of the caller, which is root. */
  | 'unasked'
  /** The policy "root" is named. */
  | 'asked'
  | undefined;

/**
 * Returns how the form would create a root token, or undefined if it would not. `policies` is the typed text, with names
 * separated by commas or whitespace.
 */
export function rootRisk(policies: string, role: string, ownPolicies: readonly string[]): RootRisk {
  const named = policies.split(/[\s,]+/).filter((name) => name !== '');
  if (named.some((name) => name.toLowerCase() === 'root')) return 'asked';
  return named.length === 0 && role === '' && ownPolicies.includes('root') ? 'unasked' : undefined;
}
