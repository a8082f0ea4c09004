/** The namespace of a request, and what it means for commands that apply to the whole cluster. */

export const NAMESPACE_HEADER = 'X-Vault-Namespace';

/** Commands of Vault send the namespace as they do there, so nobody seals the cluster who meant one namespace. */
const ROOT_ONLY = /^(?:audit|version-history|operator(?! import$))(?: |$)/;

/** Holdfast's own. They talk to several clusters, and a variable left in the shell must not stop a failover halfway. */
const WITHOUT_NAMESPACE = /^operator (?:dr|performance) /;

/** From the root, with a trailing slash; '' for the root namespace, which also goes by the name "root". */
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
