import { shellWord } from '@holdfast/api/shell-word';

/** For a command line, with a space after it; nothing in the root namespace. */
export function namespaceFlag(namespace: string): string {
  return namespace === '' ? '' : `${shellWord(`-namespace=${namespace}`)} `;
}
