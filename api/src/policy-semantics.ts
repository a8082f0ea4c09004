/** Which product's rules are used to evaluate a policy (docs/decisions/0135-policy-semantics.md). */

export const POLICY_SEMANTICS = ['holdfast', 'vault', 'vault-legacy', 'openbao'] as const;
export type PolicySemantics = (typeof POLICY_SEMANTICS)[number];

/** By minor version of Vault 1: the first patch in which a LIST tries wildcard rules without its slash. */
const FIRST_BARE_LIST: Readonly<Record<number, number>> = { 13: 10, 14: 6, 15: 2 };

/**
 * Returns the semantics of a Vault version such as `1.15.4+ent`. A version without a number counts as recent, because only recent
 * versions can hide it.
 */
export function vaultSemantics(version: string): PolicySemantics {
  const [major = 2, minor = 0, patch = 0] = /\d+\.\d+\.\d+/.exec(version)?.[0].split('.').map(Number) ?? [];
  const isRecent = minor > 15 || patch >= (FIRST_BARE_LIST[minor] ?? Infinity);
  return major > 1 || (major === 1 && isRecent) ? 'vault' : 'vault-legacy';
}

export function isOfVault(semantics: PolicySemantics | undefined): boolean {
  return semantics === 'vault' || semantics === 'vault-legacy';
}
