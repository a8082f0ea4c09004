/** How one log line looks: the "standard" and "json" forms of Vault's logger (hclog), which log parsers know. */
import type { LogLevel } from '@holdfast/core/base/env';
import { logLevelOf } from '@holdfast/core/base/log-level';

export type LogFormat = 'standard' | 'json';

export type LogFields = Readonly<Record<string, string | number | boolean>>;

export type LogEntry = {
  /** ms since 1970. */
  readonly time: number;
  readonly level: LogLevel;
  /** Subsystem such as "core" or "replication.link"; '' for none. */
  readonly module: string;
  readonly message: string;
  readonly fields: LogFields;
};

/** The log levels, from least to most severe. */
export const LOG_LEVELS: readonly LogLevel[] = ['trace', 'debug', 'info', 'warn', 'error'];
export const LOG_FORMATS: readonly LogFormat[] = ['standard', 'json'];

/** A message or field may repeat a caller's input, or come from a plugin. A stack trace fits. */
export const TEXT_LENGTH_MAX = 8192;
const FIELDS_MAX = 64;

const TAG: Readonly<Record<LogLevel, string>> = {
  trace: '[TRACE]',
  debug: '[DEBUG]',
  info: '[INFO] ',
  warn: '[WARN] ',
  error: '[ERROR]',
};

/** Parses a level name, with Vault's aliases. Undefined if it is unknown. */
export function parseLogLevel(name: string): LogLevel | undefined {
  return logLevelOf(name.trim() || 'info');
}

/** Parses a format name. Undefined if it is unknown. */
export function parseLogFormat(name: string): LogFormat | undefined {
  const wanted = name.trim().toLowerCase() || 'standard';
  return LOG_FORMATS.find((format) => format === wanted);
}

/** Formats a line, without the line break. Control characters are escaped, so that no value can forge a second line. */
export function formatLogLine(format: LogFormat, entry: LogEntry): string {
  const fields = Object.entries(entry.fields)
    .slice(0, FIELDS_MAX)
    .map(([key, value]) => [shortened(key), typeof value === 'string' ? shortened(value) : value]);
  const bounded = { ...entry, message: shortened(entry.message), fields: Object.fromEntries(fields) };
  return format === 'json' ? jsonLine(bounded) : standardLine(bounded);
}

function shortened(text: string): string {
  return text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}[truncated]` : text;
}

function standardLine(entry: LogEntry): string {
  let line = `${new Date(entry.time).toISOString()} ${TAG[entry.level]} `;
  if (entry.module !== '') line += `${entry.module}: `;
  line += escapeControls(entry.message);
  const pairs = Object.entries(entry.fields);
  if (pairs.length > 0) line += ':';
  for (const [key, value] of pairs) line += ` ${escapeControls(key)}=${quoted(value)}`;
  return line;
}

function jsonLine(entry: LogEntry): string {
  const time = new Date(entry.time).toISOString();
  const line: Record<string, unknown> = {
    '@level': entry.level,
    '@message': entry.message,
    ...(entry.module !== '' && { '@module': entry.module }),
    // hclog prints microseconds.
    '@timestamp': time.replace('Z', '000Z'),
  };
  for (const [key, value] of Object.entries(entry.fields)) line[key] = value;
  return JSON.stringify(line);
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for
const CONTROL = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g;

function escapeControls(text: string): string {
  return text.replace(CONTROL, (character) => {
    if (character === '\n') return '\\n';
    if (character === '\r') return '\\r';
    if (character === '\t') return '\\t';
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

function quoted(value: string | number | boolean): string {
  if (typeof value !== 'string') return String(value);
  if (value !== '' && /^[^\s"=\\]+$/.test(value) && value.search(CONTROL) < 0) return value;
  return `"${escapeControls(value.replace(/["\\]/g, (character) => `\\${character}`))}"`;
}
