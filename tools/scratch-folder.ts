import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A new temporary folder that is removed when `owner` ends: a test, or with `{ after }` a whole file. */
export function scratchFolder(owner: { after(end: () => Promise<void>): void }, prefix: string): string {
  const folder = mkdtempSync(join(tmpdir(), prefix));
  owner.after(async () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
