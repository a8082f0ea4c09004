/**
 * A guard is a helper shell that kills a child's process group when this process ends, even by SIGKILL. It notices because its
 * pipe from this process closes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { tryCloseAllOnExec } from './close-on-exec.ts';

/** Reads the current group's ID, or an empty line, until the end of its input. Then it removes the folder in `$0`. */
const GUARD = `trap '' HUP INT TERM; while read -r line; do pid=$line; done; [ -z "$pid" ] || kill -9 "-$pid"; rm -rf "$0"`;

export type Guard = {
  /** Resolves when the guard has exited, was killed, or did not start. */
  readonly ended: Promise<unknown>;
  /**
   * Sets the process group to kill. `leader` must have been spawned as `detached`. Pass undefined once it has exited, because its
   * ID may be reused.
   */
  watch(leader: number | undefined): void;
  close(): Promise<void>;
};

/** Starts a guard. It also deletes `folder` when it ends. */
export function startGuard(folder: string): Guard {
  tryCloseAllOnExec();
  const shell = spawn('/bin/sh', ['-c', GUARD, folder], {
    detached: true,
    env: { PATH: '/usr/bin:/bin' },
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  shell.stdin?.on('error', () => undefined);
  const ended = once(shell, 'exit').catch(() => undefined);
  return {
    ended,
    watch: (leader) => void shell.stdin?.write(`${leader ?? ''}\n`),
    async close() {
      shell.stdin?.end();
      await ended;
      await rm(folder, { recursive: true, force: true });
    },
  };
}

export function killGroup(leader: number | undefined): void {
  try {
    if (leader !== undefined) process.kill(-leader, 'SIGKILL');
  } catch {
    // It has just ended, or runs as another user.
  }
}
