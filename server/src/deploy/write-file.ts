/**
 * Writes a file of a deployment atomically. A secret is private from its first byte, and on disk when the call returns. It is
 * synchronous, so that two writes of one process never overlap.
 */
import { randomUUID } from 'node:crypto';
import { closeSync, fsyncSync, linkSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolderSync } from '../process/make-folder.ts';
import { SECRET_FILE_MODE, SECRET_FOLDER_MODE } from './layout.ts';

export type WriteOptions = {
  readonly secret: boolean;
  /** Fail if the file exists. */
  readonly exclusive?: boolean;
  /**
   * The caller holds a lock against other runs. The temporary name is then fixed, so the next write removes a temporary file that
   * a killed run has left.
   */
  readonly locked?: boolean;
};

/** Writes `target` atomically. Throws the file system's error. */
export function writeAtomically(
  target: string,
  content: string | Uint8Array,
  { secret, exclusive, locked }: WriteOptions,
): void {
  const parent = dirname(target);
  const temporary = locked ? `${target}~` : join(parent, `.${randomUUID()}.tmp`);
  makeFolderSync(parent, secret ? SECRET_FOLDER_MODE : 0o755);
  rmSync(temporary, { force: true });
  try {
    writeFileSync(temporary, content, { mode: secret ? SECRET_FILE_MODE : 0o644, flag: 'wx', flush: true });
    (exclusive ? linkSync : renameSync)(temporary, target);
  } finally {
    rmSync(temporary, { force: true });
  }
  if (!secret) return;
  // Sync the grandparent too, because the parent directory may be new.
  for (const folder of [parent, dirname(parent)]) {
    using stack = new DisposableStack();
    fsyncSync(stack.adopt(openSync(folder, 'r'), closeSync));
  }
}
