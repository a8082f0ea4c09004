/** The names of log levels, which the configuration and the API share. */
import type { LogLevel } from './env.ts';

/** Log levels by name, with the aliases of Vault's configuration. */
const LEVELS: ReadonlyMap<string, LogLevel> = new Map<string, LogLevel>([
  ['trace', 'trace'],
  ['debug', 'debug'],
  ['notice', 'info'],
  ['info', 'info'],
  ['warn', 'warn'],
  ['warning', 'warn'],
  ['err', 'error'],
  ['error', 'error'],
]);

/** Parses a log level; undefined for an unknown name. */
export function logLevelOf(text: string): LogLevel | undefined {
  return LEVELS.get(text.trim().toLowerCase());
}
