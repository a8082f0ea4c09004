/** The arguments of a suggested `recover`. Tenants choose the names, and an operator pastes the command into a shell. */
import { quoted } from '../../client/curl.ts';

export function pathArguments(path: string, to: string = path): string {
  const target = `${to.startsWith('-') ? '-- ' : ''}${shellWord(to)}`;
  return to === path ? target : `-from=${shellWord(path)} ${target}`;
}

export function shellWord(word: string): string {
  return /^[\w./@:-]+$/.test(word) ? word : quoted(word);
}
