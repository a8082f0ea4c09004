/**
 * Works around a deadlock at exit: the FFI package koffi syncs standard output and standard error then, and hangs if that fails,
 * as on a failed disk.
 */
import { fsyncSync } from 'node:fs';
import { nodeLibrary } from '../crypto/node-library.ts';

/** Installs an exit handler that skips the native exit handlers if such a sync fails, so that a supervisor can restart the server. */
export function exitDespiteFailedDisk(): void {
  process.on('exit', (code) => {
    if (![1, 2].some(failsToSync)) return;
    try {
      nodeLibrary(import.meta.url).func('void _exit(int)')(code);
    } catch {
      // koffi could not be read from that disk.
      process.kill(process.pid, 'SIGKILL');
    }
  });
}

/** Pipes, sockets and terminals give EINVAL, which koffi ignores. */
function failsToSync(descriptor: number): boolean {
  try {
    fsyncSync(descriptor);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'EINVAL';
  }
}
