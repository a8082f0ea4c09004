/**
 * Parses a line in the syntax of Vault's CLI into a request below /v1/. Pure. Errors never repeat a value, because a user who
 * forgets a `key=` has typed a secret.
 */
import { encodePath, type HttpRequest } from '../../api/endpoint-request.ts';
import { splitWords } from './words.ts';

export type ConsoleOperation = keyof typeof METHODS;

export type ApiCommand = {
  readonly kind: 'request';
  readonly verb: ConsoleOperation;
  /** For a kv command: the segment that KV version 2 inserts between the mount and the rest of the path. */
  readonly kvPart: 'data' | 'metadata' | undefined;
  /** Not encoded, and without slashes around it. */
  readonly path: string;
  /** The `key=value` arguments. A key may repeat. */
  readonly pairs: readonly Pair[];
  readonly format: 'table' | 'json';
  readonly field: string | undefined;
  readonly wrapTtl: string | undefined;
};

export type Command = ApiCommand | { readonly kind: 'help' } | { readonly kind: 'clear' };

type Pair = readonly [key: string, value: string];

type Syntax = {
  readonly verb: ConsoleOperation;
  readonly kvPart?: ApiCommand['kvPart'];
  readonly flags: readonly string[];
};

const OUTPUT = ['field', 'format', 'wrap-ttl'];

const COMMANDS: Readonly<Record<string, Syntax>> = {
  read: { verb: 'read', flags: OUTPUT },
  list: { verb: 'list', flags: ['format', 'wrap-ttl'] },
  write: { verb: 'write', flags: ['f', 'force', ...OUTPUT] },
  delete: { verb: 'delete', flags: OUTPUT },
  'kv get': { verb: 'read', kvPart: 'data', flags: ['mount', 'version', ...OUTPUT] },
  'kv list': { verb: 'list', kvPart: 'metadata', flags: ['mount', 'format', 'wrap-ttl'] },
  'kv metadata get': { verb: 'read', kvPart: 'metadata', flags: ['mount', ...OUTPUT] },
};

const EDITOR = 'Open the secret under Secrets, or use the CLI.';

/** Commands of the CLI that the console lacks, each with what to use. The first that fits a line counts. */
const UNAVAILABLE: readonly (readonly [names: string, advice: string])[] = [
  ['kv (?:put|patch|delete|undelete|destroy|rollback|metadata (?:put|patch|delete))', EDITOR],
  ['token lookup', 'For your own token, use: read auth/token/lookup-self'],
  ['token renew', 'For your own token, use: write -f auth/token/renew-self'],
  ['token capabilities', 'Use: write sys/capabilities-self paths=PATH'],
  ['token (?:create|revoke)', 'Open Tokens, or use the CLI.'],
  ['secrets list', 'Open Secrets, or use: read sys/mounts'],
  ['auth list', 'Use: read sys/auth'],
  ['policy list', 'Use: list sys/policies/acl'],
  ['policy read', 'Use: read sys/policies/acl/NAME'],
  ['status', 'Use: read sys/seal-status'],
  ['unwrap', 'Open Wrapping, or use the CLI.'],
  [
    'audit|auth|events|lease|login|namespace|operator|patch|path-help|pki|policy|secrets|token|transit|version',
    'Use the CLI, or read, list, write or delete with the API path.',
  ],
];

const METHODS = { read: 'GET', list: 'GET', write: 'POST', delete: 'DELETE' } as const;

/** Parses a console line. Throws an Error that explains what is wrong. */
export function parseCommand(line: string): Command {
  const words = commandWords(line);
  if (words[0] === 'clear') return { kind: 'clear' };
  if (words[0] === 'help' || !words[0]) return { kind: 'help' };
  const found = Object.entries(COMMANDS).find(([name]) =>
    name.split(' ').every((word, at) => word === words[at]),
  );
  if (found === undefined) {
    const lacking = unavailableIn(words.join(' '));
    throw new Error(
      lacking === undefined
        ? `Unknown command. Use ${Object.keys(COMMANDS).join(', ')}, help or clear.`
        : `"${lacking.name}" is not available in the console. ${lacking.advice}`,
    );
  }
  const [name, { verb, kvPart, flags: known }] = found;
  const { flags, args } = parseFlags(name, known, words.slice(name.split(' ').length));
  const [path, ...data] = args;
  if (path === undefined && !(verb === 'list' && flags.has('mount')))
    throw new Error(`Not enough arguments: ${name} needs a path.`);
  const pairs = data.map(parsePair);
  if (pairs.length > 0 && (verb === 'list' || kvPart !== undefined))
    throw new Error(`Too many arguments: ${name} takes only a path.`);
  if (verb === 'write' && pairs.length === 0 && !flags.has('f') && !flags.has('force'))
    throw new Error('Must supply data or use -force.');
  const version = flags.get('version');
  if (version !== undefined && !/^\d+$/.test(version)) throw new Error('-version must be a number.');
  return {
    kind: 'request',
    verb,
    kvPart,
    path: [flags.get('mount'), path].flatMap((part) => (part === undefined ? [] : parsePath(part))).join('/'),
    pairs: version === undefined ? pairs : [['version', version]],
    ...outputOf(flags),
  };
}

/** Whether the text is a duration above zero. The server validates it fully. This check only keeps other text out of the header. */
export function isWrapTtl(text: string): boolean {
  return /^(?:\d+|(?:\d+(?:\.\d+)?[smhd])+)$/.test(text) && /[1-9]/.test(text);
}

/** Builds the HTTP request. Every segment is encoded, so `%`, `?`, `#` and `\` are part of a name. */
export function requestOf({ verb, path, pairs }: Pick<ApiCommand, 'verb' | 'path' | 'pairs'>): HttpRequest {
  const query = verb === 'list' ? [['list', 'true']] : verb === 'write' ? [] : pairs;
  const search = query.map((pair) => pair.map(encodeURIComponent).join('=')).join('&');
  return {
    method: METHODS[verb],
    path: encodePath(path) + (search === '' ? '' : `?${search}`),
    body: verb === 'write' ? JSON.stringify(bodyOf(pairs)) : undefined,
    contentType: 'application/json',
  };
}

/** The line for the transcript, without the values of its pairs. */
export function maskedLine(line: string, { pairs, verb }: ApiCommand): string {
  if (pairs.length === 0 || verb !== 'write') return line;
  const start = splitWords(line).slice(0, -pairs.length);
  return [...start, ...pairs.map(([key]) => `${key}=••••`)].join(' ');
}

/** Masks a line that cannot be parsed, because any word after the command may be a secret. */
export function maskedFailure(line: string): string {
  const [, program = '', rest = ''] = /^((?:vault|holdfast) )?(.*)/s.exec(line.replace(/ +/g, ' ')) ?? [];
  const name = nameIn(rest, [...Object.keys(COMMANDS), 'kv-get'].join('|')) ?? unavailableIn(rest)?.name;
  if (name === undefined) return '••••';
  return name === rest ? line : `${program}${name} ••••`;
}

function unavailableIn(text: string): { readonly name: string; readonly advice: string } | undefined {
  return UNAVAILABLE.flatMap(([names, advice]) => {
    const name = nameIn(text, names);
    return name === undefined ? [] : [{ name, advice }];
  })[0];
}

/** The whole words at the start of `text` that match the pattern `names`. */
function nameIn(text: string, names: string): string | undefined {
  return new RegExp(`^(?:${names})(?!\\S)`).exec(text)?.[0];
}

/**
 * Splits a line into words, without a leading `vault` or `holdfast`. It also accepts `kv-get PATH [-metadata]`, the spelling of
 * Vault's own console.
 */
function commandWords(line: string): readonly string[] {
  const all = splitWords(line);
  const words = all[0] === 'vault' || all[0] === 'holdfast' ? all.slice(1) : all;
  if (words[0] !== 'kv-get') return words;
  const rest = words.slice(1).filter((word) => word !== '-metadata');
  return ['kv', ...(words.includes('-metadata') ? ['metadata'] : []), 'get', ...rest];
}

function parseFlags(command: string, known: readonly string[], words: readonly string[]) {
  const flags = new Map<string, string>();
  const args = [...words];
  while (args[0]?.startsWith('-')) {
    const word = args.shift() ?? '';
    if (word === '--') break;
    const [, name = '', given] = /^--?([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (!known.includes(name))
      throw new Error(
        `Unknown flag -${name}. ${command} takes ${known.map((flag) => `-${flag}`).join(', ')}.`,
      );
    const isSwitch = name === 'f' || name === 'force';
    if (isSwitch && given !== undefined && given !== 'true') throw new Error(`-${name} takes no value.`);
    const value = isSwitch ? 'true' : (given ?? args.shift());
    if (!value) throw new Error(`-${name} needs a value.`);
    flags.set(name, value);
  }
  return { flags, args };
}

function outputOf(flags: ReadonlyMap<string, string>): Pick<ApiCommand, 'format' | 'field' | 'wrapTtl'> {
  const format = flags.get('format') ?? 'table';
  if (format !== 'table' && format !== 'json') throw new Error('-format must be table or json.');
  const wrapTtl = flags.get('wrap-ttl');
  if (wrapTtl !== undefined && !isWrapTtl(wrapTtl))
    throw new Error('-wrap-ttl must be a duration, such as 30m.');
  return { format, field: flags.get('field'), wrapTtl };
}

function parsePath(text: string): string {
  const path = text.trim().replace(/^\/+|\/+$/g, '');
  if (path === '') throw new Error('The path is empty.');
  // The browser would resolve them, and the request could leave /v1/.
  if (path.split('/').some((segment) => segment === '.' || segment === '..'))
    throw new Error('A path cannot contain a "." or ".." segment.');
  return path;
}

function parsePair(word: string, at: number): Pair {
  const equals = word.indexOf('=');
  const value = word.slice(equals + 1);
  if (value === '-' || value.startsWith('@'))
    throw new Error(
      "The console cannot read files or standard input. For a leading @, write key='\\@value'.",
    );
  if (word.startsWith('-')) throw new Error('Flags must come before the path.');
  if (equals < 1) throw new Error(`Argument ${at + 1} after the path must have the form key=value.`);
  return [word.slice(0, equals), value.replace(/^\\@/, '@')];
}

/** A repeated key becomes a list. */
function bodyOf(pairs: readonly Pair[]): object {
  const lists = new Map<string, readonly string[]>();
  for (const [key, value] of pairs) lists.set(key, [...(lists.get(key) ?? []), value]);
  return Object.fromEntries(
    [...lists].map(([key, values]) => [key, values.length === 1 ? values[0] : values]),
  );
}
