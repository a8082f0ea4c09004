/** Normalizes namespace paths, and identifies the commands that work only in the root namespace or ignore the namespace. */

export const NAMESPACE_HEADER = 'X-Vault-Namespace';

/**
 * Vault's commands that work only in the root namespace. They still send the namespace, as in Vault, so that a user who meant one
 * namespace cannot seal the cluster.
 */
const ROOT_ONLY = /^(?:audit|version-history|operator(?! import$))(?: |$)/;

/**
 * Holdfast's own commands, which ignore the namespace. They talk to several clusters, and a variable left in the shell must not
 * stop a failover halfway.
 */
const WITHOUT_NAMESPACE = /^operator (?:dr|performance) /;

/**
 * Normalizes a namespace to its path from the root, with a trailing slash; '' for the root namespace, which is also called
 * "root".
 */
export function namespacePath(given: string): string {
  const names = given
    .split('/')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  return names
    .slice(names[0] === 'root' ? 1 : 0)
    .map((name) => `${name}/`)
    .join('');
}

export function isRootOnly(command: string): boolean {
  return ROOT_ONLY.test(command);
}

export function ignoresNamespace(command: string): boolean {
  return WITHOUT_NAMESPACE.test(command);
}
