/** The flags of `holdfast server`, as Vault spells them: `-flag=value`, `-flag value`, one dash or two. */

import { ABSENT_SERVER_OPTIONS, findAbsent, notInHoldfast } from '@holdfast/api/absent';
import { didYouMean } from '@holdfast/api/suggest';
import { parseBool } from '@holdfast/api/values';
import { parseDuration } from '@holdfast/core/base/time';
import type { LogConfig } from './config/server-config.ts';
import { LOG_FORMATS, LOG_LEVELS, parseLogFormat, parseLogLevel } from './process/log-line.ts';

export type ServerArguments = {
  readonly help: boolean;
  readonly configPaths: readonly string[];
  readonly logLevel: string | undefined;
  readonly logFormat: string | undefined;
  readonly logFile: string | undefined;
  /** Contains only the fields that a flag has set. */
  readonly logRotation: Partial<Pick<LogConfig, 'rotateBytes' | 'rotateMs' | 'maxFiles'>>;
  /** Whether the banner goes to the log's stream instead of the standard output. */
  readonly combineLogs: boolean;
  readonly dev: DevArguments | undefined;
  /** Flags of Vault that have no effect here. */
  readonly ignored: readonly string[];
};

export type DevArguments = {
  readonly rootTokenId: string | undefined;
  readonly listenAddress: string | undefined;
  readonly noStoreToken: boolean;
  readonly tls: boolean;
  readonly tlsCertDir: string | undefined;
  readonly tlsNames: readonly string[];
  readonly noKv: boolean;
  readonly kvV1: boolean;
  readonly plugins?: { readonly directory: string; readonly registers: boolean };
  /** File that describes the running server to test programs. */
  readonly clusterJson: string | undefined;
  /** 'inmem', or its variant for `-dev-ha` and `-dev-transactional`. */
  readonly storageType: string;
};

/** An invalid flag. The message is for the operator. */
export class ArgumentError extends Error {
  override readonly name = 'ArgumentError';
}

type Kind = 'bool' | 'text' | 'list' | 'duration' | 'int';

/** Every flag of `server`, by name. A flag without `help` is left out of the help page. */
export const FLAGS: Readonly<
  Record<string, { readonly kind: Kind; readonly help?: string; readonly use?: 'ignored' }>
> = {
  help: { kind: 'bool' },
  h: { kind: 'bool' },
  config: {
    kind: 'list',
    help: 'A configuration file, or a directory of .hcl and .json files. May be repeated; later files take precedence.',
  },
  'log-level': { kind: 'text', help: 'trace, debug, info, warn or error. Also VAULT_LOG_LEVEL.' },
  'log-format': { kind: 'text', help: 'standard or json. Also VAULT_LOG_FORMAT.' },
  'log-file': { kind: 'text', help: 'File to which log lines are also written. Also VAULT_LOG_FILE.' },
  'log-rotate-bytes': { kind: 'int', help: 'Rotate the log file at this size in bytes; 0 is no limit.' },
  'log-rotate-duration': {
    kind: 'duration',
    help: 'Rotate the log file after this duration, 24h by default.',
  },
  'log-rotate-max-files': { kind: 'int', help: 'Older log files to keep; 0 keeps all, -1 none.' },
  'exit-on-core-shutdown': {
    kind: 'bool',
    help: 'Accepted for compatibility: the process always exits when its storage fails.',
  },
  'combine-logs': { kind: 'bool', help: 'Write the banner to the log stream.' },
  dev: {
    kind: 'bool',
    help: 'Run in memory, initialized and unsealed. Everything is lost at exit. Never for production.',
  },
  'dev-root-token-id': { kind: 'text', help: 'The root token of dev mode. Also VAULT_DEV_ROOT_TOKEN_ID.' },
  'dev-listen-address': {
    kind: 'text',
    help: 'Address of dev mode, 127.0.0.1:8200. Also VAULT_DEV_LISTEN_ADDRESS.',
  },
  'dev-no-store-token': { kind: 'bool', help: 'Do not write the root token to ~/.vault-token.' },
  'dev-tls': { kind: 'bool', help: 'Dev mode with TLS: generates a CA and a certificate.' },
  'dev-tls-cert-dir': {
    kind: 'text',
    help: 'Directory for the certificates of -dev-tls. A temporary one by default.',
  },
  'dev-tls-san': {
    kind: 'list',
    help: 'Additional names or addresses in the certificate of -dev-tls. May be repeated.',
  },
  'dev-ha': { kind: 'bool', help: 'Report the storage as supporting high availability.' },
  'dev-transactional': { kind: 'bool', help: 'Report the storage as transactional (it always is).' },
  'dev-cluster-json': {
    kind: 'text',
    help: 'File to which the API address, CA certificate and root token of dev mode are written, for tests.',
  },
  'dev-no-kv': { kind: 'bool', help: 'Do not mount a KV engine at secret/.' },
  'dev-kv-v1': { kind: 'bool', help: 'Mount version 1 of the KV engine at secret/.' },
  recovery: { kind: 'bool' },
  experiment: { kind: 'list', use: 'ignored' },
  'non-voter': { kind: 'bool', use: 'ignored' },
  'dev-latency': { kind: 'int', use: 'ignored' },
  'dev-latency-jitter': { kind: 'int', use: 'ignored' },
  'dev-leased-kv': { kind: 'bool', use: 'ignored' },
  'dev-skip-init': { kind: 'bool', use: 'ignored' },
  'dev-plugin-dir': { kind: 'text', help: 'The plugin directory of dev mode.' },
  'dev-plugin-init': { kind: 'bool', help: 'Register each file of -dev-plugin-dir. True by default.' },
  'disable-pki-cel': { kind: 'bool', use: 'ignored' },
};

/**
 * Flags with a fixed set of values. They are validated here because they are passed on as environment variables, and the
 * configuration's message would blame the variable.
 */
const CHOICES: Readonly<
  Record<string, { readonly parse: (text: string) => unknown; readonly names: readonly string[] }>
> = {
  'log-level': { parse: parseLogLevel, names: LOG_LEVELS },
  'log-format': { parse: parseLogFormat, names: LOG_FORMATS },
};

/** Reads the arguments after the word `server`. Throws ArgumentError. */
export function parseArguments(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): ServerArguments {
  const texts = new Map<string, string[]>();
  for (let at = 0; at < args.length; at++) {
    const argument = args[at] ?? '';
    const parts = /^--?([a-z][a-z0-9-]*)(?:=([\s\S]*))?$/i.exec(argument);
    const name = parts?.[1] ?? '';
    const flag = Object.hasOwn(FLAGS, name) ? FLAGS[name] : undefined;
    if (parts === null) throw new ArgumentError(`unexpected argument "${argument}": server takes only flags`);
    const absent = findAbsent(ABSENT_SERVER_OPTIONS, `-${name}`, '=');
    if (absent !== undefined) throw new ArgumentError(`${absent.name} is ${notInHoldfast(absent)}`);
    if (flag === undefined) {
      throw new ArgumentError(
        `flag provided but not defined: -${name}${didYouMean(name, Object.keys(FLAGS))}`,
      );
    }
    let value = parts[2];
    if (value === undefined && flag.kind !== 'bool') {
      at += 1;
      value = args[at];
      if (value === undefined) throw new ArgumentError(`flag needs an argument: -${name}`);
    }
    value ??= 'true';
    checkValue(name, flag.kind, value);
    texts.getOrInsert(name, []).push(value);
  }
  const text = (name: string): string | undefined => texts.get(name)?.at(-1);
  const bool = (name: string): boolean => parseBool(text(name) ?? 'false') ?? false;
  if (bool('recovery')) {
    throw new ArgumentError(
      '-recovery is not supported: stop the server and use a backup of its storage instead',
    );
  }
  const devAsked =
    bool('dev') || ['dev-ha', 'dev-transactional', 'dev-tls', 'dev-kv-v1'].some((name) => bool(name));
  const directory = text('dev-plugin-dir');
  const registers = !texts.has('dev-plugin-init') || bool('dev-plugin-init');
  const [bytes, duration, files] = ['bytes', 'duration', 'max-files'].map((name) =>
    text(`log-rotate-${name}`),
  );
  return {
    help: bool('help') || bool('h'),
    configPaths: texts.get('config') ?? [],
    logLevel: text('log-level'),
    logFormat: text('log-format'),
    logFile: text('log-file'),
    logRotation: {
      ...(bytes !== undefined && { rotateBytes: Number(bytes) }),
      ...(duration !== undefined && { rotateMs: parseDuration(duration) ?? 0 }),
      ...(files !== undefined && { maxFiles: Number(files) }),
    },
    combineLogs: bool('combine-logs'),
    ignored: [...texts.keys()].filter((name) => FLAGS[name]?.use === 'ignored'),
    dev: devAsked
      ? {
          rootTokenId: text('dev-root-token-id') || environment['VAULT_DEV_ROOT_TOKEN_ID'] || undefined,
          listenAddress: text('dev-listen-address') || environment['VAULT_DEV_LISTEN_ADDRESS'] || undefined,
          noStoreToken: bool('dev-no-store-token'),
          tls: bool('dev-tls'),
          tlsCertDir: text('dev-tls-cert-dir'),
          tlsNames: texts.get('dev-tls-san') ?? [],
          noKv: bool('dev-no-kv'),
          kvV1: bool('dev-kv-v1'),
          ...(directory && { plugins: { directory, registers } }),
          clusterJson: text('dev-cluster-json') || undefined,
          storageType: `inmem${bool('dev-transactional') ? '_transactional' : ''}${bool('dev-ha') ? '_ha' : ''}`,
        }
      : undefined,
  };
}

function checkValue(name: string, kind: Kind, value: string): void {
  const options = CHOICES[name];
  if (options !== undefined && options.parse(value) === undefined) {
    throw new ArgumentError(
      `invalid value "${value}" for flag -${name}: must be one of ${options.names.join(', ')}${didYouMean(value, options.names)}`,
    );
  }
  const wrong =
    (kind === 'bool' && parseBool(value) === undefined) ||
    (kind === 'int' && !/^-?\d+$/.test(value)) ||
    (kind === 'duration' && parseDuration(value) === undefined);
  if (wrong) throw new ArgumentError(`invalid value "${value}" for flag -${name}`);
}

/** The text of `server -help`. `program` is the name by which the command was invoked. */
export function helpPage(program: string): string {
  const options = Object.entries(FLAGS)
    .filter(([, flag]) => flag.help !== undefined)
    .map(([name, flag]) => {
      const value = flag.kind === 'bool' ? '' : flag.kind === 'duration' ? '=<duration>' : '=<string>';
      return `  -${name}${value}\n      ${flag.help}\n`;
    });
  return `Usage: ${program} server [options]

  Runs a server until it receives SIGINT or SIGTERM. SIGHUP reloads
  certificates, hooks, the log level, response headers and the list of
  unauthenticated endpoints. The server must be unsealed after each start:

      $ ${program} server -config=/etc/holdfast/config.hcl
      $ ${program} operator unseal

  Start a dev server, in memory and unsealed:

      $ ${program} server -dev -dev-root-token-id=root

Options:

${options.join('\n')}`;
}
