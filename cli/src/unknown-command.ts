/** The error message for an unknown command, with the command that was probably meant. */
import { suggestion } from '@holdfast/api/suggest';
import { childrenOf, commandNames, load, topLevel } from './commands/registry.ts';

/** Only a word of this shape is echoed, because any other may be a misplaced secret. */
const COMMAND_LIKE = /^[a-z][a-z_-]{0,23}$/i;
/** Words of the manual and the API that name no command, each with the command that does it. */
const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['rejoin', 'follow'],
  ['verdict', 'readiness'],
]);

/** Returns the message for the unknown `word`. `group` is the command before it, or '' at the top level. */
export async function unknownCommandText(program: string, group: string, word: string): Promise<string> {
  const help = `Run "${[program, group].join(' ').trim()} -help" for the list.`;
  if (!COMMAND_LIKE.test(word)) return `Unknown command.\n${help}`;
  const meant = await meantBy(SYNONYMS.get(word) ?? word, group);
  const text = meant?.isSibling ? lastWord(meant.name) : meant && `${program} ${meant.name}`;
  return `Unknown command "${word}".${text ? ` Did you mean "${text}"?` : ''}\n${help}`;
}

/** Returns the command that `word` is probably a typo of: one of this group, or else the one with the fewest words elsewhere. */
async function meantBy(
  word: string,
  group: string,
): Promise<{ readonly name: string; readonly isSibling: boolean } | undefined> {
  const siblings = group === '' ? topLevel() : childrenOf(group);
  const byDepth = commandNames().toSorted((one, other) => one.split(' ').length - other.split(' ').length);
  const below = byDepth.filter((name) => name.startsWith(`${group} `.trimStart()));
  for (const names of [siblings, below, byDepth]) {
    const near = suggestion(word, names.map(lastWord));
    for (const name of names.filter((one) => lastWord(one) === near))
      if (!(await load(name)).hidden) return { name, isSibling: names === siblings };
  }
  return undefined;
}

function lastWord(name: string): string {
  return name.slice(name.lastIndexOf(' ') + 1);
}
