/** The Vault version that a server reports (docs/decisions/0133-api-level.md). */

/** The level of the releases up to 0.3.0. */
export const API_LEVEL_FIRST = '1.18.3';

/** Whether `level`, such as `1.18.3+ent`, is of the same minor version as the first one, or of an earlier one. */
export function isFirstLevel(level: string): boolean {
  const [major = 0, minor = 0] = level.split('.').map((part) => Number.parseInt(part, 10));
  return major === 0 || (major === 1 && minor <= 18);
}
