/** The CLI reference, from the records that `-help` prints. */
import { type Command, ownFlags } from '@holdfast/cli/command';
import { loginMethods } from '@holdfast/cli/commands/login/methods';
import type { Flag, Flags } from '@holdfast/cli/flags/flag';
import { defaultText, listedFlags, PLACEHOLDERS } from '@holdfast/cli/flags/help';
import { detailedFlag, fieldFlag, formatFlag, httpFlags, NOT_SET } from '@holdfast/cli/flags/standard-flags';
import { FLAGS as SERVER_FLAGS } from '@holdfast/server/arguments';
import type { Page } from '../documents.ts';
import { code, linkTo, page, paragraphs, preformatted, prose, sentences, table } from './markdown.ts';
import { VARIABLES } from './variables.ts';

const OUTPUT_FLAGS: Flags = { ...detailedFlag, ...fieldFlag, ...formatFlag };

/** Besides these, each top-level group has a page. */
const OWN_PAGES: readonly string[] = [
  'operator dr',
  'operator performance',
  'operator raft',
  'login',
  'server',
];

const PROSE_LINE = /^(?: {2}(?!\$ |[-*] )\S+(?: \S+)*|\w+:)$/;

const INTRODUCTION = `Every command of \`holdfast\`. Each prints the same text with \`-help\`.

Flags come before arguments, as \`-name=value\` or \`-name value\`. Turn a boolean flag off with \`-name=false\`. See also the
[common flags](#common-flags), [environment variables](#environment-variables) and [exit codes](#exit-codes).`;

const ENVIRONMENT = `## Environment variables

A flag overrides its variable. Each \`VAULT_\` variable can also be spelled with \`HOLDFAST_\`, which takes precedence even when empty, or with OpenBao's \`BAO_\`, which comes last.
The server's variables are in [Server configuration](../configuration.md#environment-variables).`;

const EXIT_CODES = `## Exit codes

| Code | Meaning |
|---|---|
| 0 | Success. |
| 1 | A local error, such as a wrong flag, argument or file. |
| 2 | The server returned an error, or could not be reached. |
| 127 | Unknown command. |

Commands that report a state, such as \`status\`, \`operator diagnose\`, \`operator dr readiness\` and \`pki health-check\`, describe their own
exit codes. So does \`events subscribe\`.`;

export function cliPages(commands: readonly Command[]): readonly Page[] {
  const sorted = commands.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const groups = [...OWN_PAGES, ...sorted.filter(({ group }) => group).map(({ name }) => name)];
  const groupOf = ({ name }: Command) =>
    groups.find((group) => `${name} `.startsWith(`${group} `)) ?? 'general';
  const fileOf = (group: string) => `cli/${group.replaceAll(' ', '-')}`;
  const top = sorted.filter(({ name }) => !name.includes(' ') || OWN_PAGES.includes(name));
  return [
    page('cli', 'CLI reference', [
      INTRODUCTION,
      '## Commands',
      table(
        ['Command', 'Purpose'],
        top.map((one) => [linkTo(one.name, `${fileOf(groupOf(one))}.md`), prose(one.synopsis)]),
      ),
      '## Common flags',
      'Every command except `server` and `version` takes these flags.',
      flagTable(httpFlags),
      '### Output flags',
      'Each command names those that it takes.',
      flagTable(OUTPUT_FLAGS),
      ENVIRONMENT,
      variableTable(sorted),
      EXIT_CODES,
    ]),
    ...[...Map.groupBy(sorted, groupOf)].map(([group, own]) =>
      page(fileOf(group), `CLI: ${group}`, [
        'The [CLI reference](../cli.md) has the common flags, environment variables and exit codes.',
        own.length === 1
          ? ''
          : table(
              ['Command', 'Purpose'],
              own.map(({ name, synopsis }) => [linkTo(name), prose(synopsis)]),
            ),
        ...own.map(commandText),
        ...(group === 'login' ? loginSections() : []),
      ]),
    ),
  ];
}

/** Help indents prose by two spaces. Anything else, such as usage, examples and columns, keeps its layout. */
export function helpText(help: string): string {
  const blocks = help
    .replaceAll('{program}', 'holdfast')
    .trim()
    .split(/\n{2,}/)
    .map((block) =>
      block.split('\n').every((line) => PROSE_LINE.test(line)) ? prose(block) : preformatted(block),
    );
  return paragraphs(blocks).replaceAll('```\n\n```text\n', '\n');
}

function commandText(command: Command): string {
  const { name, help, output } = command;
  return paragraphs([
    `## ${code(name)}`,
    helpText(help),
    flagTable(name === 'server' ? serverFlags() : ownFlags(command)),
    output.length === 0
      ? ''
      : `[Output flags](../cli.md#output-flags): ${output.map((flag) => code(`-${flag}`)).join(', ')}.`,
  ]);
}

function loginSections(): readonly string[] {
  return Object.entries(loginMethods).flatMap(([type, { help }]) => [
    `### Method ${code(type)}`,
    helpText(help),
  ]);
}

/** The server parses its own flags. */
function serverFlags(): Flags {
  const flags: Record<string, Flag> = {};
  for (const [name, { kind, help }] of Object.entries(SERVER_FLAGS))
    if (help !== undefined) flags[name] = { kind: kind === 'text' ? 'string' : kind, usage: help };
  return flags;
}

function flagTable(flags: Flags): string {
  const rows = listedFlags(flags).map(([name, flag]) => [
    code(`-${name}${PLACEHOLDERS[flag.kind].replace('*', '')}`),
    ['', NOT_SET].includes(defaultText(flag)) ? '' : code(defaultText(flag)),
    sentences([
      prose(flag.usage),
      flag.aliases && `Alias: ${flag.aliases.map((alias) => code(`-${alias}`)).join(', ')}.`,
      flag.env && `Variable: ${code(`VAULT_${flag.env}`)}.`,
    ]),
  ]);
  return table(['Flag', 'Default', 'Description'], rows);
}

function variableTable(commands: readonly Command[]): string {
  const ofFlags = listedFlags({ ...httpFlags, ...OUTPUT_FLAGS }).flatMap(([name, { env }]) =>
    env === undefined ? [] : [[code(`VAULT_${env}`), `Default of ${code(`-${name}`)}.`]],
  );
  const uses = commands.flatMap(({ name, flags }) =>
    listedFlags(flags).flatMap(([flag, { env }]) => (env === undefined ? [] : [{ name, flag, env }])),
  );
  const ofCommands = [...Map.groupBy(uses, ({ env }) => env)].map(([env, all]) => [
    code(`VAULT_${env}`),
    `Default of ${code(`-${all[0]?.flag}`)} in ${all.map(({ name }) => code(name)).join(', ')}.`,
  ]);
  const others = VARIABLES.map(([names, meaning]) => [names.split(' ').map(code).join(', '), meaning]);
  return table(['Variable', 'Meaning'], [...ofFlags, ...others, ...ofCommands]);
}
