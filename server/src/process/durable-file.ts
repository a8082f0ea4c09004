/** Makes changes of files survive a power loss. */
import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Runs fsync on a file or folder. */
export async function syncPath(path: string): Promise<void> {
  await using handle = await open(path, 'r');
  await handle.sync();
}

/** Replaces a file in one step, and restricts it to the server's user. */
export async function replaceFile(path: string, text: string): Promise<void> {
  const draft = `${path}.new`;
  {
    await using file = await open(draft, 'w', 0o600);
    await file.writeFile(text);
    await file.sync();
  }
  await rename(draft, path);
  await syncPath(dirname(path));
}
