/** Finds the file that a rename may replace, so that a symbolic link stays a link. */
import { lstat, readlink, realpath } from 'node:fs/promises';
import { dirname, isAbsolute } from 'node:path';

/** Linux follows as many links in one path. */
const LINKS_MAX = 40;

/** The folders that name open descriptors; `/dev/stdout` leads into one. */
const DESCRIPTORS = /^\/(?:dev|proc\/.+)\/fd$/;

/**
 * The file at the end of the links of `path`, which need not exist yet. Undefined when the caller must open `path` itself: for
 * a pipe, a device, an open descriptor, or a circle of links.
 */
export async function replacedFile(path: string): Promise<string | undefined> {
  let at = path;
  for (let links = 0; links <= LINKS_MAX; links += 1) {
    const folder = await realpath(dirname(at));
    if (DESCRIPTORS.test(folder)) return undefined;
    const stats = await lstat(at).catch(() => undefined);
    if (stats === undefined || stats.isFile()) return at;
    if (!stats.isSymbolicLink()) return undefined;
    const target = await readlink(at);
    at = isAbsolute(target) ? target : `${folder}/${target}`;
  }
  return undefined;
}
