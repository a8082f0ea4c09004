/**
 * Turns etcd's stderr into lines of the server's log. Most become debug lines, because the server logs elections and lost peers
 * itself, by node ID.
 */
import { isObject } from '@holdfast/api/values';
import type { LogLevel } from '@holdfast/core/base/env';
import { tryParseJson } from '@holdfast/core/base/json';
import type { SpaceLevel } from './disk-space.ts';

export type EtcdLine = {
  readonly level: LogLevel;
  readonly message: string;
  /** etcd exits after it. */
  readonly fatal: boolean;
};

const MESSAGE_LENGTH_MAX = 500;

/** etcd warns of every reconnection and shutdown. These are the warnings on which an operator can act. */
const WORTH_A_WARNING =
  /slow fdatasync|clock drift|space exceeded|alarm|corrupt|mismatch|no space left|quota exceeded|repair|failed to purge|locked by|flocked/i;
/** Failures that another copy of the data would not fix. */
const NOT_THE_DATA =
  /no space left|quota exceeded|read-only file system|permission denied|too many open files|out of memory|cannot allocate|already locked|address already in use|downgrade|incompatible|version/i;
/** An I/O error says that a file is lost only if it comes from a read. */
const FAILED_WRITE = /^(?!.*\bread\b).*input\/output error/i;

/** Parses one line, and chooses its log level. */
export function readLine(text: string): EtcdLine {
  const entry = parsed(text);
  if (entry === undefined) {
    const fatal = /^(?:panic|fatal error|unexpected fault address|flag provided but not defined)/.test(text);
    return { level: 'debug', message: text.slice(0, MESSAGE_LENGTH_MAX), fatal };
  }
  // Other fields may quote a request.
  const parts = [entry['msg'], entry['error']].filter((part) => typeof part === 'string');
  const message = parts.join(': ').slice(0, MESSAGE_LENGTH_MAX);
  const { level } = entry;
  if (level === 'debug' || level === 'info') return { level: 'trace', message, fatal: false };
  const fatal = level !== 'warn' && level !== 'error';
  return { level: !fatal && WORTH_A_WARNING.test(message) ? 'warn' : 'debug', message, fatal };
}

/** Whether etcd's fatal error points to damaged files. It also does when etcd has no space to repair the torn end of its WAL. */
export function suggestsDamage(fatalMessage: string, spaceLevel: SpaceLevel): boolean {
  if (NOT_THE_DATA.test(fatalMessage) || FAILED_WRITE.test(fatalMessage)) return false;
  return spaceLevel === 'enough' && !fatalMessage.startsWith('flag provided');
}

function parsed(text: string): Readonly<Record<string, unknown>> | undefined {
  const entry = tryParseJson(text);
  return isObject(entry) ? entry : undefined;
}
