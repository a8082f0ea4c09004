/** The server's log: levels, subsystems, one or more sinks. */
import type { Writable } from 'node:stream';
import type { Clock, Log, LogLevel } from '@holdfast/core/base/env';
import type { Loggers } from '@holdfast/core/requests/kernel/core';
import { formatLogLine, LOG_LEVELS, type LogFields, type LogFormat } from './log-line.ts';
import { LogRepeats } from './log-repeats.ts';

/** A destination for formatted log lines. */
export type LogSink = {
  /** Never throws: logging must not stop the server. */
  write(line: string): void;
  /** Resolves when the line has been written, and rejects if it could not be. */
  mustWrite(line: string): Promise<void>;
};

/** Levels change by SIGHUP and sys/loggers. */
export type ServerLog = Log &
  Loggers & {
    level(): LogLevel;
    /**
     * Writes a line regardless of the level. Resolves when one sink has written it, and rejects if none has. For actions that
     * must not happen unrecorded.
     */
    mustWrite(module: string, level: LogLevel, message: string, fields?: LogFields): Promise<void>;
  };

type Watcher = {
  readonly level: LogLevel;
  readonly format: LogFormat;
  readonly take: (line: string) => void;
};

function isAtLeast(severity: LogLevel, least: LogLevel): boolean {
  return LOG_LEVELS.indexOf(severity) >= LOG_LEVELS.indexOf(least);
}

/** A root log. Lines below `level` are dropped before they are formatted. */
export function createLog(options: {
  readonly level: LogLevel;
  readonly format: LogFormat;
  readonly clock: Clock;
  readonly sinks: readonly LogSink[];
}): ServerLog {
  let level = options.level;
  /** Levels by subsystem. Undefined follows `level`. */
  const own = new Map<string, LogLevel | undefined>();
  const levelOf = (module: string): LogLevel => own.get(module) ?? level;
  const child = (module: string): Log => {
    if (!own.has(module)) own.set(module, undefined);
    return named(module);
  };
  const watchers = new Set<Watcher>();
  const repeats = new LogRepeats(options.clock);
  const lineOf = (
    module: string,
    severity: LogLevel,
    message: string,
    fields: LogFields,
    format = options.format,
  ): string => formatLogLine(format, { time: options.clock.now(), level: severity, module, message, fields });
  const named = (module: string): Log => ({
    write(severity: LogLevel, message: string, fields: LogFields = {}): void {
      for (const { level: least, format, take } of watchers) {
        if (isAtLeast(severity, least)) take(lineOf(module, severity, message, fields, format));
      }
      if (!isAtLeast(severity, levelOf(module))) return;
      const format = (more: LogFields) => lineOf(module, severity, message, { ...fields, ...more });
      const line = isAtLeast(severity, 'warn') ? repeats.lineOf(`${module} ${message}`, format) : format({});
      if (line !== undefined) for (const sink of options.sinks) sink.write(line);
    },
    named: (subsystem) => child(module === '' ? subsystem : `${module}.${subsystem}`),
  });
  return {
    ...named(''),
    level: () => level,
    async mustWrite(module, severity, message, fields = {}) {
      const line = lineOf(module, severity, message, fields);
      await Promise.any(options.sinks.map((sink) => sink.mustWrite(line)));
    },
    levels: () => Object.fromEntries([...own.keys()].sort().map((module) => [module, levelOf(module)])),
    setLevel(next) {
      level = next;
      for (const module of own.keys()) own.set(module, undefined);
    },
    setLevelOf(subsystem, next) {
      if (!own.has(subsystem)) return false;
      own.set(subsystem, next);
      return true;
    },
    watch(least, format, take) {
      const watcher = { level: least, format: format === 'json' ? format : options.format, take };
      watchers.add(watcher);
      return () => watchers.delete(watcher);
    },
  };
}

/** The most lines that a gate holds back. Later ones pass. */
const GATED_LINES_MAX = 1000;

/** Holds lines back until `open`, so that log lines do not interleave with the startup banner (Vault does the same). */
export function gatedSink(inner: LogSink): LogSink & { open(): void } {
  let held: string[] | undefined = [];
  const open = (): void => {
    const lines = held ?? [];
    held = undefined;
    for (const line of lines) inner.write(line);
  };
  return {
    write(line) {
      if (held === undefined) inner.write(line);
      else {
        held.push(line);
        if (held.length >= GATED_LINES_MAX) open();
      }
    },
    // Bypasses the gate: a line in memory is not yet recorded.
    mustWrite: (line) => inner.mustWrite(line),
    open,
  };
}

/** The backlog limit for a slow reader of standard error. Further lines are dropped. */
const WAITING_BYTES_MAX = 16 * 1024 * 1024;

/** A sink that writes to a stream, by default standard error. */
export function streamSink(stream: Writable = process.stderr, waitingBytesMax = WAITING_BYTES_MAX): LogSink {
  // A reader that went away (a closed pipe) must not end a server that holds secrets for others.
  stream.on('error', () => undefined);
  let leftOut = 0;
  return {
    write(line) {
      if (stream.writableLength > waitingBytesMax) {
        leftOut += 1;
        return;
      }
      if (leftOut > 0) stream.write(`... ${leftOut} lines dropped: the log reader was too slow\n`);
      leftOut = 0;
      stream.write(`${line}\n`);
    },
    mustWrite: (line) =>
      new Promise((resolve, reject) => {
        stream.write(`${line}\n`, (error) => (error ? reject(error) : resolve()));
      }),
  };
}
