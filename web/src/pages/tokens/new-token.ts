/** The initial values of the form for a new token, and whether it would create a root token. Pure. */

/** A working day. The token can be renewed, and the field can be changed. */
export const FIRST_VALUES: Readonly<Record<'policies' | 'ttl', string>> = { policies: 'default', ttl: '8h' };

export type RootRisk =
  /** No policy is named: the server would copy those of the caller, which is root. */
  | 'unasked'
  /** The policy "root" is named. */
  | 'asked'
  | undefined;

/** @param policies as typed: names between commas or line ends. */
export function rootRisk(policies: string, role: string, ownPolicies: readonly string[]): RootRisk {
  const named = policies.split(/[\s,]+/).filter((name) => name !== '');
  if (named.some((name) => name.toLowerCase() === 'root')) return 'asked';
  return named.length === 0 && role === '' && ownPolicies.includes('root') ? 'unasked' : undefined;
}
