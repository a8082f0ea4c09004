/** The API level is the Vault version that a server reports to clients (docs/decisions/0133-api-level.md). */

/** The API level whose responses have only the fields of Vault 1.18. A version history that records no level has this one. */
export const API_LEVEL_FIRST = '1.18.3';

/** Whether `level`, such as `1.18.3+ent`, is Vault 1.18, the minor version of `API_LEVEL_FIRST`, or older. */
export function isFirstLevel(level: string): boolean {
  const [major = 0, minor = 0] = level.split('.').map((part) => Number.parseInt(part, 10));
  return major === 0 || (major === 1 && minor <= 18);
}
