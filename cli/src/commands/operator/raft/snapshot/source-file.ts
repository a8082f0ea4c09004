/** A snapshot that a restore can read more than once: for its index, for the server, and again after a redirect. */
import { createReadStream } from 'node:fs';
import { mkdtempDisposable, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export type SourceFile = AsyncDisposable & { readonly path: string; readonly size: number };

/** A pipe gives its bytes once, so they go into a private file first. Throws the error of the system. */
export async function sourceFile(path: string): Promise<SourceFile> {
  const there = await stat(path);
  if (there.isFile()) return { path, size: there.size, [Symbol.asyncDispose]: async () => undefined };
  const folder = await mkdtempDisposable(join(tmpdir(), 'holdfast-snapshot-'));
  try {
    const copy = join(folder.path, 'snapshot');
    await writeFile(copy, createReadStream(path));
    return { path: copy, size: (await stat(copy)).size, [Symbol.asyncDispose]: () => folder.remove() };
  } catch (error) {
    await folder.remove();
    throw error;
  }
}
