/** LevelDB opens its files without O_CLOEXEC. A child that inherited one could write to it, and would keep its disk space in use. */
import { readdirSync } from 'node:fs';
import { nodeLibrary } from '../crypto/node-library.ts';

/** The first descriptor after the standard streams. */
export const FIRST_DESCRIPTOR = 3;
/** The number of Linux's close_range system call, on every architecture. */
const CLOSE_RANGE = 436;
const CLOSE_RANGE_CLOEXEC = 4;
const F_SETFD = 2;
const FD_CLOEXEC = 1;

/** Marks every descriptor close-on-exec. Call it just before a spawn. On macOS, Node closes all descriptors by itself. */
export function closeAllOnExec(): void {
  if (process.platform !== 'linux') return;
  const libc = nodeLibrary(import.meta.url);
  const syscall = libc.func('long syscall(long number, long first, long last, long flags)');
  if (syscall(CLOSE_RANGE, FIRST_DESCRIPTOR, 2 ** 32 - 1, CLOSE_RANGE_CLOEXEC) === 0) return;
  // Before Linux 5.11, or under a system call filter.
  const fcntl = libc.func('int fcntl(int descriptor, int command, int flags)');
  for (const descriptor of readdirSync('/proc/self/fd').map(Number))
    if (descriptor >= FIRST_DESCRIPTOR) fcntl(descriptor, F_SETFD, FD_CLOEXEC);
}

/** Like `closeAllOnExec`, but ignores errors. For a child that an unseal or a failover depends on, which must start in any case. */
export function tryCloseAllOnExec(): void {
  try {
    closeAllOnExec();
  } catch {
    // An upgrade may have removed koffi's files below a running server.
  }
}
