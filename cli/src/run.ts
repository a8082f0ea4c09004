/**
 * Runs a command line and returns the exit code: finds the command, reads its flags, runs it, and turns what it throws into text
 * and code. Codes and streams are those of Vault's command line: 127 for an unknown command, 1 for usage, 2 for the server; help
 * that was asked for goes to stdout, help that was not to stderr.
 */

import { parseBool } from '@holdfast/api/values';
import type { HttpFlags } from './client/connect.ts';
import { ignoresNamespace, isRootOnly, namespacePath } from './client/namespace.ts';
import type { Call, Command } from './command.ts';
import { flagGroups, takesSharedDrToken } from './command.ts';
import { find, load } from './commands/registry.ts';
import { variable } from './environment.ts';
import { Failure, Generated, HelpRequested, RequestError } from './failure.ts';
import type { Flags } from './flags/flag.ts';
import { FlagError, parseFlags, withAliases } from './flags/parse.ts';
import { NOT_SET } from './flags/standard-flags.ts';
import type { Host } from './host.ts';
import { type Format, type Terminal, terminal } from './terminal.ts';

const FORMATS: Readonly<Record<string, Format>> = {
  table: 'table',
  json: 'json',
  yaml: 'yaml',
  yml: 'yaml',
  pretty: 'pretty',
  raw: 'raw',
};

/** Flags that are recognized at any position, as in Vault. */
const GLOBAL_FLAGS: readonly string[] = ['output-curl-string', 'output-policy', 'format', 'detailed'];

/** Runs one command line (without the program's own name). Never throws for what a user can cause. */
export async function run(host: Host, program: string, args: readonly string[]): Promise<number> {
  const globalFlags = scanGlobalFlags(host, args);
  const heldBack: string[] | undefined = globalFlags.generate === undefined ? undefined : [];
  const format = FORMATS[globalFlags.format];
  if (format === undefined) {
    terminal(host, 'table', false, heldBack).error(`Invalid output format: ${globalFlags.format}`);
    return 1;
  }
  const screen = terminal(host, format, globalFlags.detailed, heldBack);
  try {
    const code = await dispatch(host, screen, program, args);
    if (globalFlags.generate === undefined || code === 127) return code;
    if (code === 0) {
      host.stderr.write(`Could not generate ${globalFlags.generate}`);
      return 1;
    }
    host.stderr.write(heldBack?.join('') ?? '');
    host.stderr.write(
      `Unable to generate ${globalFlags.generate === 'policy' ? 'policy' : 'cURL string'} from command\n`,
    );
    return code;
  } catch (error) {
    if (!(error instanceof Generated)) throw error;
    host.stdout.write(`${error.text}\n`);
    return 0;
  }
}

type GlobalFlags = {
  readonly format: string;
  readonly detailed: boolean;
  readonly generate: 'policy' | 'cURL command' | undefined;
};

/** Scans all arguments for the global flags. */
function scanGlobalFlags(host: Host, args: readonly string[]): GlobalFlags {
  let format = '';
  let detailed: boolean | undefined;
  let generate: GlobalFlags['generate'];
  for (const [at, arg] of args.entries()) {
    if (arg === '--') break;
    const [, name = '', value] = /^--?([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (name === 'format') format = value ?? args[at + 1] ?? '';
    if (name === 'detailed') detailed = value === undefined ? true : parseBool(value) === true;
    if (name === 'output-curl-string' && value === undefined) generate = 'cURL command';
    if (name === 'output-policy' && value === undefined) generate = 'policy';
  }
  return {
    format: (format || variable(host.env, 'FORMAT') || 'table').toLowerCase(),
    detailed: detailed ?? parseBool(variable(host.env, 'DETAILED') ?? '') === true,
    generate,
  };
}

async function dispatch(
  host: Host,
  screen: Terminal,
  program: string,
  args: readonly string[],
): Promise<number> {
  const isHelp = (arg: string): boolean => arg === '-h' || arg === '-help' || arg === '--help';
  const end = args.indexOf('--');
  const helpAsked = (end < 0 ? args : args.slice(0, end)).some(isHelp);
  if (args.length === 1 && ['-v', '-version', '--version'].includes(args[0] ?? '')) {
    return dispatch(host, screen, program, ['version']);
  }
  const install = args.find((arg) => /^--?autocomplete-(un)?install$/.test(arg));
  if (install !== undefined) {
    const { installCompletion } = await import('./completion/install.ts');
    return installCompletion(host, program, install.includes('uninstall'));
  }
  const start = args.findIndex((arg) => arg !== '' && !arg.startsWith('-'));
  const name = start < 0 ? undefined : find(args.slice(start));
  const lacking = await absentCommand(name, args.slice(Math.max(0, start)));
  if (lacking !== undefined) {
    screen.error(`"${program} ${lacking.name}" is ${lacking.text}`);
    // A user who also has Vault installed may have meant to run that program.
    if (program === 'vault')
      screen.error('This "vault" is Holdfast\'s. To run Vault\'s own program, use its full path.');
    return lacking.code;
  }
  const word = start < 0 ? undefined : args[start + (name?.split(' ').length ?? 0)];
  const isUnknown = name === undefined || (!helpAsked && (await load(name)).group);
  if (isUnknown && word && !word.startsWith('-')) {
    const { unknownCommandText } = await import('./unknown-command.ts');
    host.stderr.write(`${await unknownCommandText(program, name ?? '', word)}\n`);
    return name === undefined ? 127 : 1;
  }
  if (name === undefined) {
    const { rootHelp } = await import('./help.ts');
    const text = await rootHelp(program);
    if (helpAsked) {
      host.stdout.write(`${text}\n`);
      return 0;
    }
    host.stderr.write(`${text}\n`);
    return 127;
  }
  const found = await load(name);
  if (helpAsked && !found.passthrough) {
    host.stdout.write(await helpOf(found, program));
    return 0;
  }
  if (start > 0 && args.slice(0, start).some((arg) => arg.startsWith('-'))) {
    host.stderr.write(
      'Invalid flags before the subcommand. If these flags are for\nthe subcommand, please put them after the subcommand.\n\n',
    );
    host.stderr.write(await helpOf(found, program));
    return 1;
  }
  return runCommand(host, screen, program, found, args.slice(start + name.split(' ').length));
}

/**
 * Returns the error for a Vault command that Holdfast lacks. `name` is the longest command that matches, and only a group can
 * lack a subcommand.
 */
async function absentCommand(
  name: string | undefined,
  words: readonly string[],
): Promise<{ readonly name: string; readonly text: string; readonly code: number } | undefined> {
  if (name !== undefined && !(await load(name)).group) return undefined;
  const { ABSENT_COMMANDS, findAbsent: absentAt, notInHoldfast } = await import('@holdfast/api/absent');
  const found = absentAt(ABSENT_COMMANDS, words.join(' '), ' ');
  return found && { name: found.name, text: notInHoldfast(found), code: found.code };
}

async function runCommand(
  host: Host,
  screen: Terminal,
  program: string,
  found: Command,
  args: readonly string[],
): Promise<number> {
  try {
    if (found.group) throw new HelpRequested();
    return await found.run(callOf(host, screen, program, found, args));
  } catch (error) {
    if (error instanceof HelpRequested) {
      host.stderr.write(await helpOf(found, program));
      return 1;
    }
    if (error instanceof FlagError) {
      screen.error(error.message);
      return found.flagErrorCode;
    }
    if (error instanceof Failure) {
      screen.error(withHint(error.message, program, found));
      return error.code;
    }
    if (error instanceof RequestError) {
      screen.error(withHint(error.message, program, found));
      return 2;
    }
    throw error;
  }
}

/** Hints for errors that any command may get, and whose message names no CLI remedy. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /\* this cluster is fenced: /,
    '"{program} operator dr follow" rejoins this cluster as a DR secondary of the current primary in one step.',
  ],
  [
    /\* disabled path$/m,
    'This listener shows the replication status only to a valid token. Yours is missing, has expired, or is unknown to this cluster.\nSet VAULT_TOKEN to the on-call token, another token of the root namespace, or a DR operation token from "{program} operator dr token".',
  ],
  [
    /\/v1\/sys\/(?:rekey[\w-]*\/(?:init|update|verify)|generate-root\/|\S+\/generate-operation-token\/)\S*\nCode: 403\./,
    'This server accepts key shares only with a token whose policy grants this path. Set VAULT_TOKEN to the on-call token.\nWithout a valid one, add "rekey", "generate-root" or "generate-operation-token" to enable_unauthenticated_access on the active node, and send it SIGHUP.',
  ],
  // Only at the end of the text: a command with other flags for TLS has added its own remedy.
  [
    /x509: certificate signed by unknown authority$/,
    "Set VAULT_CACERT or -ca-cert to the PEM file of the CA that signed the server's certificate.",
  ],
  [
    /x509: Hostname\/IP does not match .*$/,
    "Use a host name that is in the server's certificate, or set that name in VAULT_TLS_SERVER_NAME or -tls-server-name.",
  ],
  [
    /server gave HTTP response to HTTPS client$/,
    'The server uses plain HTTP: start VAULT_ADDR or -address with http://.',
  ],
];

/**
 * The hint for a root-only command that fails in a namespace. A token without rights on the path gets a plain 403, so the hint
 * depends on the command and not on the error text.
 */
const ROOT_ONLY_HINT = [
  /^Namespace: .+\nURL: .+\nCode: 40[34]\./m,
  'This command applies to the whole cluster and works only in the root namespace. Unset VAULT_NAMESPACE, or use -namespace=root.',
] as const;

function withHint(message: string, program: string, { name }: Command): string {
  const hints = isRootOnly(name) ? [...HINTS, ROOT_ONLY_HINT] : HINTS;
  const hint = hints.find(([words]) => words.test(message))?.[1];
  return hint === undefined ? message : `${message.trimEnd()}\n\n${hint.replace('{program}', program)}`;
}

/** Reads the flags. Throws FlagError. */
function callOf(
  host: Host,
  screen: Terminal,
  program: string,
  found: Command,
  args: readonly string[],
): Call<Flags> {
  const declared: Flags = Object.assign({}, ...flagGroups(found).map(([, flags]) => flags));
  const parsed = found.passthrough
    ? { values: {}, given: new Set<string>(), rest: args }
    : parseFlags(declared, args, host.env);
  // Vault only warns of a late flag, so none is refused under its name.
  if (!found.passthrough && !found.wraps)
    checkLateFlags(screen, program === 'vault' ? {} : declared, args, parsed.rest);
  if (screen.format === 'raw' && !found.raw) {
    throw new FlagError('This command does not support the -format=raw option.');
  }
  // Every command has the HTTP flags, so their values are there.
  const flags = parsed.values as Call<Flags>['flags'];
  const given = flags as unknown as HttpFlags;
  const http = ignoresNamespace(found.name) ? withoutNamespace(screen, given, parsed.given) : given;
  const invocation = { program, command: found.name, given: parsed.given };
  const nonInteractive = flags['non-interactive'] === true;
  let drToken: Promise<string> | undefined;
  return {
    host,
    terminal: screen,
    program,
    args: parsed.rest,
    given: parsed.given,
    flags,
    field: typeof flags['field'] === 'string' ? flags['field'] : '',
    nonInteractive,
    stdin: nonInteractive ? undefined : host.stdin,
    async connect() {
      const client = await (await import('./client/connect.ts')).connect(host, screen, http, invocation);
      if (!takesSharedDrToken(found) || !flags['dr-token']) return client;
      const { secretOf } = await import('./commands/operator/dr/secret-flag.ts');
      drToken ??= secretOf({ host }, String(flags['dr-token']), 'DR operation token');
      return client.with({ token: await drToken });
    },
    connectWithoutToken: async () =>
      (await import('./client/connect.ts')).connectWithoutToken(host, screen, http, invocation),
  };
}

/** Returns the flags without a namespace. Throws FlagError for -namespace, which would seem to limit the command. */
function withoutNamespace(screen: Terminal, http: HttpFlags, given: ReadonlySet<string>): HttpFlags {
  const named = http.ns === NOT_SET ? http.namespace : http.ns;
  if (named === NOT_SET || namespacePath(named) === '') return http;
  if (given.has('namespace') || given.has('ns'))
    throw new FlagError('This command applies to the whole cluster, and does not take -namespace.');
  screen.warn('WARNING! VAULT_NAMESPACE is ignored: this command applies to the whole cluster.');
  return { ...http, namespace: NOT_SET };
}

/**
 * Flags after an argument are treated as arguments. Throws FlagError for one of the command's own, such as -cas or -wrap-ttl,
 * which would be written as data instead of being obeyed. The messages name the flags, but show none of their values.
 */
function checkLateFlags(
  screen: Terminal,
  declared: Flags,
  args: readonly string[],
  rest: readonly string[],
): void {
  const bare = (arg: string) => arg.replace(/^-+/, '');
  const late = rest
    .filter((arg) => arg.startsWith('-') && arg !== '-')
    .map((arg) => arg.replace(/=.*/s, ''))
    .filter((arg) => !GLOBAL_FLAGS.includes(bare(arg)));
  const names = withAliases(declared);
  const lost = args.at(-rest.length - 1) === '--' ? [] : late.filter((arg) => names.has(bare(arg)));
  if (lost.length > 0)
    throw new FlagError(
      `Command flags must be provided before positional arguments: [${lost.join(',')}]. To pass them as arguments, put "--" before the first argument.`,
    );
  if (late.length === 0 || screen.format !== 'table') return;
  screen.warn(
    `Command flags must be provided before positional arguments. The following arguments will not be parsed as flags: [${late.join(',')}]`,
  );
}

async function helpOf(found: Command, program: string): Promise<string> {
  const { commandHelp } = await import('./help.ts');
  return commandHelp(found, program);
}
