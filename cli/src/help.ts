/**
 * Help texts: of the program, of a group and of a command, in Vault's layout. Programs read the lists below Vault's three
 * headings, so our own subheadings are indented, but less than the commands.
 */
import { MANUAL_PATH } from '@holdfast/api/manual';
import { type Command, flagGroups } from './command.ts';
import { childrenOf, load } from './commands/registry.ts';
import { flagHelp } from './flags/help.ts';
import { COMMON, OTHER, SECTIONS, type Sections } from './help-sections.ts';

export async function rootHelp(program: string): Promise<string> {
  return [
    `Usage: ${program} <command> [args]`,
    `Common commands:\n${await listed('', { '': COMMON }, 6)}`,
    `Other commands:\n${await listed('', OTHER, 6)}`,
    whereToStart(program),
  ].join('\n\n');
}

/** Returns the help text of a command or group, ending with a newline. */
export async function commandHelp(of: Command, program: string): Promise<string> {
  const parts = [of.help.trim().replaceAll('{program}', program)];
  const groups = flagGroups(of);
  if (groups.length > 0) parts.push(flagHelp(groups));
  const prefix = `${of.name} `;
  const children = childrenOf(of.name).map((name) => name.slice(prefix.length));
  if (children.length > 0)
    parts.push(`Subcommands:\n${await listed(prefix, SECTIONS[of.name] ?? { '': children }, 4)}`);
  if (of.name in SECTIONS && prefix.startsWith('operator ')) parts.push(whereToStart(program));
  return `${parts.join('\n\n')}\n`;
}

function whereToStart(program: string): string {
  return `In an incident, start with "${program} operator dr status".\nThe server has the manual at ${MANUAL_PATH}, also while it is sealed.`;
}

async function listed(prefix: string, sections: Sections, gap: number): Promise<string> {
  const width =
    Math.max(
      ...Object.values(sections)
        .flat()
        .map((name) => name.length),
    ) + gap;
  const texts = Object.entries(sections).map(async ([heading, names]) => {
    const commands = await Promise.all(names.map((name) => load(prefix + name)));
    const lines = commands
      .filter(({ hidden }) => !hidden)
      .map(({ name, synopsis }) => `    ${name.slice(prefix.length).padEnd(width)}${synopsis}`);
    return (heading === '' ? lines : [`  ${heading}:`, ...lines]).join('\n');
  });
  return (await Promise.all(texts)).join('\n\n');
}
