/**
 * Kills a test file that exceeds its time limit, with the processes that it started. Node's `--test-timeout` cannot: it is a timer
 * inside the file's process, which ends neither a blocked thread nor a server that keeps the process or its output open.
 */
import { allProcesses, childrenOf, familyOf, outputsOf, procFile } from './processes.ts';

/** Less than a test file needs to start. */
const POLL_MS = 50;

export type TimeLimit = {
  readonly ms: number;
  /** Earlier time does not count. */
  hasBegun(): boolean;
};

export type Overdue = {
  /** As the runner was given it. */
  readonly file: string;
  /** Names of the processes that were killed. */
  readonly killed: readonly string[];
};

type Watched = {
  readonly file: string;
  readonly since: number;
  /** The runner waits until every process has closed them, also an orphan that is no longer the file's descendant. */
  readonly outputs: readonly string[];
};

/** Watches the children of `runner` that run one of `files`, until the result is disposed. */
export function watchFiles(
  runner: number,
  files: readonly string[],
  limit: TimeLimit,
  onKilled: (overdue: Overdue) => void,
): Disposable {
  const watched = new Map<number, Watched>();
  return setInterval(() => {
    if (!limit.hasBegun()) return;
    const now = performance.now();
    for (const pid of childrenOf(runner)) {
      const words = procFile(pid, 'cmdline').split('\0');
      // Between fork and exec, a child still has the runner's command line and outputs.
      if (words.includes('--test')) continue;
      const file = words.at(-2) ?? '';
      if (files.includes(file) && watched.get(pid)?.file !== file)
        watched.set(pid, { file, since: now, outputs: outputsOf(pid).filter(isSocket) });
    }
    for (const [pid, { file, since, outputs }] of watched) {
      if (now - since < limit.ms) continue;
      watched.delete(pid);
      const holders = allProcesses().filter((other) => outputsOf(other).some((one) => outputs.includes(one)));
      if (holders.length > 0) onKilled({ file, killed: [...new Set(holders.flatMap(familyOf))].map(kill) });
    }
  }, POLL_MS);
}

/** The runner gives each file sockets of its own. Unrelated processes could share a terminal or /dev/null. */
function isSocket(output: string): boolean {
  return output.startsWith('socket:');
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
