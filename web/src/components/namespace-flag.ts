import { shellWord } from '@holdfast/api/shell-word';

/** Returns the CLI's namespace flag with a trailing space; '' in the root namespace. */
export function namespaceFlag(namespace: string): string {
  return namespace === '' ? '' : `${shellWord(`-namespace=${namespace}`)} `;
}
