/** Helpers for the snapshot commands: the file argument, and transfer progress. */
import { Failure } from '../../../../failure.ts';
import type { Host } from '../../../../host.ts';

/** Returns the single file argument. Throws Failure 1 with Vault's message. */
export function oneFile(args: readonly string[], missing: string): string {
  if (args.length !== 1) throw new Failure(1, `Incorrect arguments (expected 1, got ${args.length})`);
  const file = (args[0] ?? '').trim();
  if (file === '') throw new Failure(1, missing);
  return file;
}

/** The number of bytes between two updates of the progress line. */
const STEP_BYTES = 4 * 1024 * 1024;

export type Progress = {
  /** Adds to the number of bytes transferred. */
  add(bytes: number): void;
  /** Clears the line. */
  end(): void;
};

/** Shows a transfer's progress on one terminal line, and nothing without a terminal. A `total` of 0 means unknown. */
export function progressOf(host: Host, what: string, total: number): Progress {
  if (!host.stderr.isTerminal) return { add: () => undefined, end: () => undefined };
  let done = 0;
  let shown = 0;
  return {
    add(bytes) {
      done += bytes;
      if (done - shown < STEP_BYTES) return;
      shown = done;
      const share = total > 0 ? ` (${Math.floor((100 * done) / total)}%)` : '';
      host.stderr.write(`\r${what}: ${byteSize(done)}${share}\x1b[K`);
    },
    end() {
      if (shown > 0) host.stderr.write('\r\x1b[K');
    },
  };
}

const UNITS: readonly (readonly [string, number])[] = [
  ['TB', 2 ** 40],
  ['GB', 2 ** 30],
  ['MB', 2 ** 20],
  ['KB', 2 ** 10],
  ['B', 1],
];

/** Formats a size with at most one decimal: `1.5KB`. */
export function byteSize(bytes: number): string {
  const unit = UNITS.find(([, size]) => bytes >= size);
  return unit === undefined ? '0' : `${(bytes / unit[1]).toFixed(1).replace(/\.0$/, '')}${unit[0]}`;
}
