/**
 * Kills a test file that exceeds its time limit, with the processes that it started. Node's `--test-timeout` cannot: it is a timer
 * inside the file's process, which ends neither a blocked thread nor a server that keeps the process or its output open.
 */
import { childrenOf, familyOf, outputsOf, procFile } from './processes.ts';

const POLL_MS = 500;

export type Overdue = {
  /** As the runner was given it. */
  readonly file: string;
  /** Names of the processes that were killed. */
  readonly killed: readonly string[];
};

type Watched = {
  readonly file: string;
  readonly since: number;
  /** The runner waits until every process has closed them. A service that an installation has started does not count. */
  readonly outputs: readonly string[];
  /** Remembered from poll to poll, because an orphan is no longer a descendant. */
  family: readonly number[];
};

/** Watches the children of `runner` that run one of `files`, until the result is disposed. */
export function watchFiles(
  runner: number,
  files: readonly string[],
  limitMs: number,
  onKilled: (overdue: Overdue) => void,
): Disposable {
  const watched = new Map<number, Watched>();
  return setInterval(() => {
    const now = performance.now();
    for (const pid of childrenOf(runner).filter((child) => !watched.has(child))) {
      const file = procFile(pid, 'cmdline').split('\0').at(-2) ?? '';
      if (files.includes(file))
        watched.set(pid, { file, since: now, outputs: outputsOf(pid), family: [pid] });
    }
    for (const [pid, one] of watched) {
      one.family = [...new Set(one.family.filter(isRunning).flatMap(familyOf))];
      const isAwaited = one.family.flatMap(outputsOf).some((output) => one.outputs.includes(output));
      if (isAwaited && now - one.since < limitMs) continue;
      watched.delete(pid);
      if (isAwaited) onKilled({ file: one.file, killed: one.family.map(kill) });
    }
  }, POLL_MS);
}

/** A zombie has no command line. */
function isRunning(pid: number): boolean {
  return procFile(pid, 'cmdline') !== '';
}

function kill(pid: number): string {
  const name = procFile(pid, 'comm').trim();
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has ended with its parent.
  }
  return name;
}
