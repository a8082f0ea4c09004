/** The file of `pid_file`. */
import { unlinkSync, writeFileSync } from 'node:fs';
import { messageOf } from '@holdfast/api/values';

/** Writes the process ID, and returns a function that removes the file. Throws if it cannot be written. */
export function writePidFile(path: string, pid: number): () => void {
  try {
    writeFileSync(path, `${pid}`, { mode: 0o644 });
  } catch (error) {
    throw new Error(`pid_file: cannot write ${path}: ${messageOf(error)}`);
  }
  return () => {
    try {
      unlinkSync(path);
    } catch {
      // It has already been removed.
    }
  };
}
