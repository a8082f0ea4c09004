/**
 * Returns the shell-quoted path arguments of a suggested `recover` command. Tenants choose the names, and an operator pastes the
 * command into a shell.
 */
import { shellWord } from '@holdfast/api/shell-word';

export function pathArguments(path: string, to: string = path): string {
  const target = `${to.startsWith('-') ? '-- ' : ''}${shellWord(to)}`;
  return to === path ? target : `-from=${shellWord(path)} ${target}`;
}
