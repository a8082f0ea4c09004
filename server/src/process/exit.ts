/** When the process exits, koffi syncs standard output and standard error, and deadlocks if that fails. */
import { fsyncSync } from 'node:fs';
import { nodeLibrary } from '../crypto/node-library.ts';

/** Skips the native exit handlers in that case, so that a supervisor can restart the server. */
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
