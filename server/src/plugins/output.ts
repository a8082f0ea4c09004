/**
 * Turns a plugin's output into lines of the server's log. The limits on bytes read, lines parsed and bytes logged apply per
 * process and per second.
 */
import type { Readable } from 'node:stream';
import type { Clock, Log, LogLevel } from '@holdfast/core/base/env';
import { tryParseJson } from '@holdfast/core/base/json';
import { type LogEntry, parseLogLevel } from '../process/log-line.ts';

const LINE_BYTES_MAX = 8192;
const WINDOW_MS = 1000;
/** Beyond this many bytes, reading pauses and the plugin has to wait. */
const READ_BYTES_MAX = 8 * 1024 * 1024;
/** Each read counts as at least this many bytes. */
const READ_BYTES_MIN = 1024;
const PARSED_LINES_MAX = 1000;
/** The most bytes logged per second. Each level has its own limit, so that trace lines do not displace errors. */
const LOGGED_BYTES_MAX = 32 * 1024;
/** What the time, level and name add to a line. */
const OVERHEAD_BYTES = 100;
const NEWLINE = 10;

export class Output {
  /** The last lines, which may say why the plugin did not start. */
  tail = '';
  readonly #log: Log;
  readonly #clock: Clock;
  #window = windowUntil(Number.NEGATIVE_INFINITY);
  #plainLevel: LogLevel = 'debug';

  constructor(log: Log, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  /** Logs each line of `stream`, except those for which `takes` returns true. */
  follow(stream: Readable, takes?: (line: string) => boolean): void {
    const write = this.writer(takes);
    stream.on('end', () => write(Buffer.of(NEWLINE)));
    stream.on('data', (chunk: Buffer) => {
      const waitMs = write(chunk);
      if (waitMs === 0) return;
      stream.pause();
      setTimeout(() => stream.resume(), waitMs).unref();
    });
  }

  /** Takes the chunks of one stream, and returns how long to wait before the next, ms. */
  writer(takes?: (line: string) => boolean): (chunk: Uint8Array) => number {
    const line = Buffer.alloc(LINE_BYTES_MAX);
    let length = 0;
    return (chunk) => {
      const now = this.#clock.monotonic();
      if (now >= this.#window.end) this.#window = windowUntil(now + WINDOW_MS);
      const window = this.#window;
      for (let at = 0; at < chunk.length;) {
        const isDropped = window.lines >= PARSED_LINES_MAX;
        // The handshake must get through a flood on another stream.
        const end = isDropped && at > 0 ? chunk.lastIndexOf(NEWLINE) : chunk.indexOf(NEWLINE, at);
        const part = chunk.subarray(at, Math.min(end < at ? chunk.length : end, at + line.length - length));
        line.set(part, length);
        length += part.length;
        if (end < at) break;
        const text = line.toString('utf8', 0, length).trimEnd();
        window.lines += 1;
        if (text !== '' && !takes?.(text)) isDropped ? this.#drop('warn') : this.#write(text);
        length = 0;
        at = end + 1;
      }
      window.bytes += Math.max(chunk.length, READ_BYTES_MIN);
      return window.bytes > READ_BYTES_MAX ? window.end - now : 0;
    };
  }

  #write(text: string): void {
    this.tail = `${this.tail}\n${text}`.slice(-LINE_BYTES_MAX / 8);
    // The stack trace follows.
    if (/^(?:panic|fatal error): /.test(text)) this.#plainLevel = 'error';
    const { level, message, fields } = entryOf(text, this.#plainLevel);
    const { logged } = this.#window;
    logged[level] += text.length + OVERHEAD_BYTES;
    if (logged[level] > LOGGED_BYTES_MAX) this.#drop(level);
    else this.#log.write(level, message, fields);
  }

  #drop(level: LogLevel): void {
    const { dropped } = this.#window;
    if (!dropped.has(level)) this.#log.write(level, 'the plugin logs too much: lines are dropped');
    dropped.add(level);
  }
}

function windowUntil(end: number) {
  const logged = { trace: 0, debug: 0, info: 0, warn: 0, error: 0 };
  return { end, bytes: 0, lines: 0, logged, dropped: new Set<LogLevel>() };
}

/** The SDK logs JSON. Its names with `@` are left out, because they would overwrite the time and module of our own line. */
function entryOf(text: string, plainLevel: LogLevel): Pick<LogEntry, 'level' | 'message' | 'fields'> {
  const named = /^\{"@level":"(\w+)"|^[\d\s/:.TZ+-]{0,40}\[([A-Z]+)\]/.exec(text);
  const json: Record<string, unknown> = Object(
    /^\{\s*"/.test(text) && text.endsWith('}') ? tryParseJson(text) : undefined,
  );
  const { '@message': message, '@level': given = named?.[1] ?? named?.[2] } = json;
  const level = (typeof given === 'string' && parseLogLevel(given)) || plainLevel;
  if (typeof message !== 'string') return { level, message: text, fields: {} };
  const fields = Object.entries(json).filter(([name]) => !name.startsWith('@'));
  return { level, message, fields: Object.fromEntries(fields.map(([name, value]) => [name, shown(value)])) };
}

function shown(value: unknown): string {
  try {
    return typeof value === 'string' ? value : JSON.stringify(value);
  } catch {
    return '(nested too deep)';
  }
}
