/** Finds the commands that pages, help texts and messages recommend. Nothing has to be registered. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { suggestion } from '@holdfast/api/suggest';
import { commandNames, find, topLevel } from '@holdfast/cli/commands/registry';
import { ROOT } from '../layers.ts';
import { stringsOf } from './strings.ts';

export type Advice = {
  readonly file: string;
  /** A block of a page and an example are complete. A mention in a sentence may leave out its operands. */
  readonly kind: 'block' | 'example' | 'mention';
  readonly script: string;
  /** Its sentence says to run it on a DR secondary. */
  readonly onSecondary?: boolean;
};

const PROGRAM = /^(?:\w+=\S+ )*(?:bin\/)?(?:holdfast|vault|bao) (?=\S)/;
/** Other programs that a page may name. One that is missing here is still found if the command has a flag or a `key=value`. */
const OTHER_PROGRAM =
  /^(?:\w+=\S+ )*(?:apt|apt-get|consul|curl|docker|dpkg|etcdctl|git|helm|journalctl|kubectl|npm|npx|openssl|psql|sudo|systemctl|terraform) [^=\s]/;
const WITH_ARGUMENTS = /^[a-z/.][\w/.*-]*(?: [\w/.-]+)* (?:--?[a-z\d]|\w+=\S)/;
/** What a mention may leave out, as in `backup status`. */
const GROUPS = ['', 'operator dr ', 'operator ', 'operator raft ', 'operator performance ', 'kv '];
/** Quoted messages may begin like a command: `namespace not found`. */
const SENTENCE =
  / (?:is|are|was|has|not|already|must|can|cannot|failed|expired|of|the|to|in|and|deleted peers\.json)(?:[ ;:]|$)/;
/** Not the command `operator seal`. */
const SEAL_STANZA = /^seal "/;
/** The last two words of each command, such as `filter set`. */
const ENDINGS = commandNames().flatMap((name) => /\S+ \S+$/.exec(name) ?? []);
const FENCED = /^( *)```(\w*).*\n([\s\S]*?)^ *```$/gm;
const UNQUOTED = new RegExp(`(?<=[a-z:] )holdfast (?:${topLevel().join('|')})\\b.*?(?=[.,;](?: |$)|$)`, 'gm');
const MAY_ADVISE = new RegExp(
  `(?:holdfast|vault|program\\}|operator) |["'\`>](?:${[...new Set(commandNames().flatMap((name) => name.split(' ')))].join('|')}) [^\\n']*["<]`,
);

/** docs/reference/ is generated from the help texts and declarations, which are read here. */
export function allAdvice(): readonly Advice[] {
  const places = [
    '{README,SECURITY,CONTRIBUTING}.md',
    'docs/*.{md,yml}',
    'packaging/debian/{README.Debian,holdfast.1}',
    '{api,core,server,cli,web}/src/**/*.{ts,tsx}',
  ];
  return globSync(places, { cwd: ROOT })
    .filter((file) => !/\.test\.ts$|\/testing\//.test(file))
    .sort()
    .flatMap((file) => adviceIn(file, readFileSync(join(ROOT, file), 'utf8')));
}

export function adviceIn(file: string, text: string): readonly Advice[] {
  if (file.endsWith('.md')) return inPage(file, text);
  if (/\.(?:Debian|1)$/.test(file)) return inPlainText(file, text.replaceAll('\\-', '-'));
  if (file.endsWith('.yml')) return mentions(file, text, /\B'([^'\n]+)'/g);
  return MAY_ADVISE.test(text) ? stringsOf(file, text).flatMap((string) => inMessage(file, string)) : [];
}

function inPage(file: string, text: string): readonly Advice[] {
  const blocks = [...text.matchAll(FENCED)].flatMap(([, indent, language = '', body = '']): Advice[] => {
    const script = body.replace(new RegExp(`^${indent}(?:\\$ )?`, 'gm'), '');
    const isShell = /^(?:sh|bash|shell|console)$/.test(language) || /^holdfast /m.test(script);
    return isShell ? [{ file, kind: 'block', script }] : [];
  });
  return [...blocks, ...mentions(file, text.replace(FENCED, ''), /`([^`]+)`/g, anyCommandOf)];
}

/** A command has a line of its own, or is quoted. */
function inPlainText(file: string, text: string): readonly Advice[] {
  const lines = text.split('\n').map((line) => line.trim());
  const examples = lines
    .filter((line) => /^holdfast \w/.test(line) || OTHER_PROGRAM.test(line))
    .map((script): Advice => ({ file, kind: 'example', script }));
  return [...examples, ...mentions(file, text, /"([^"\n]+)"/g, anyCommandOf)];
}

function inMessage(file: string, string: string): readonly Advice[] {
  const examples: Advice[] = [];
  const text = string.replaceAll('{program}', 'holdfast').replace(/^Usage: .*/gm, '');
  // Labels of key derivations begin with the program's name too.
  if (PROGRAM.test(text) && find(text.replace(PROGRAM, '').split(' ')))
    return [{ file, kind: 'example', script: text }];
  if (text.startsWith('operator ')) return mentions(file, text, /(.+)/g);
  const prose = text.replace(
    /^ +(?:\$ |(?=(?:\w+=\$\()?holdfast ))((?:.*\\\n)*.*)/gm,
    (_, script: string) => {
      examples.push({ file, kind: 'example', script });
      return '';
    },
  );
  const quoted = [
    /\B"((?:="[^"]*"|[^"])+)"/g,
    /\B'([^']+)'/g,
    /`([^`]+)`/g,
    /<code>(.+?)<\/code>/gs,
    UNQUOTED,
  ];
  return [...examples, ...quoted.flatMap((pattern) => mentions(file, prose, pattern))];
}

function mentions(file: string, text: string, pattern: RegExp, recognize = commandOf): readonly Advice[] {
  return [...text.matchAll(pattern)].flatMap(({ 0: all, 1: inner = all, index }): Advice[] => {
    const script = recognize(inner.replace(/\s+/g, ' ').replaceAll('\\|', '|').trim());
    if (script === undefined) return [];
    const after = text.slice(index + all.length, index + all.length + 40);
    const before = text.slice(Math.max(0, index - 200), index);
    const onSecondary =
      /^\s+on\s+(?:the|a|each)\s+(?:(?:DR\s+)?secondary|cluster that keeps)/.test(after) ||
      (/^\s+on the former primary/.test(after) && !file.includes('performance')) ||
      /On (?:the|a|each) (?:DR )?secondary,(?: run)?\s$|summary: "The DR secondary .*$/.test(before);
    return [{ file, kind: 'mention', script, onSecondary }];
  });
}

/** Also the commands of other programs, and what only looks like a command. The latter then fails as an unknown program. */
function anyCommandOf(text: string): string | undefined {
  if (OTHER_PROGRAM.test(text)) return text;
  const command = commandOf(text);
  if (command !== undefined || SENTENCE.test(text)) return command;
  return WITH_ARGUMENTS.test(text) || isMistyped(text) ? text : undefined;
}

function isMistyped(text: string): boolean {
  const [, first = '', second] = /^([a-z-]+) ([a-z-]+)(?: |$)/.exec(text) ?? [];
  const parents = ENDINGS.filter((ending) => ending.endsWith(` ${second}`)).map((ending) =>
    ending.replace(/ .*/, ''),
  );
  return suggestion(first, parents) !== undefined;
}

/** The whole command line that `text` stands for, if it is one. */
function commandOf(text: string): string | undefined {
  if (/^(?:\w+=\S+ )*holdfast \S/.test(text)) return text;
  if (!text.includes(' ') || SENTENCE.test(text) || SEAL_STANZA.test(text)) return undefined;
  if (PROGRAM.test(text)) return text;
  const wordsOf = (group: string) => (find(`${group}${text}`.split(' '))?.length ?? 0) - group.length;
  const [group = ''] = GROUPS.toSorted((a, b) => wordsOf(b) - wordsOf(a));
  return wordsOf(group) > 0 ? `holdfast ${group}${text}` : undefined;
}
