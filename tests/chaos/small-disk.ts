/** A small file system that a test can fill. */
import { appendFileSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { must, needPrograms, needRoot } from '../../tools/need.ts';
import type { Cleanup, Site } from '../acceptance/site.ts';

/** Mounts `mib` MiB until the end of `t`, and returns the path of a data directory on it. */
export function smallDisk(t: Cleanup, name: string, mib: number): string {
  needRoot('a small file system is mounted for the data');
  needPrograms('mount');
  const path = mkdtempSync(join(tmpdir(), `holdfast-${name}-`));
  must('mount', ['-t', 'tmpfs', '-o', `size=${mib}m,mode=0700`, 'holdfast-chaos', path]);
  t.after(async () => {
    must('umount', ['-l', path]);
    rmSync(path, { recursive: true });
  });
  return join(path, 'data');
}

const ballast = ({ node }: Site): string => join(node.dataFolder, '..', 'ballast');

/** Leaves `leave` bytes free on the small disk of `site`. */
export function fill(site: Site, leave: number): void {
  const { bavail, bsize } = statfsSync(join(site.node.dataFolder, '..'));
  try {
    appendFileSync(ballast(site), Buffer.alloc(Math.max(0, bavail * bsize - leave)));
  } catch (error) {
    // The server took some of the room meanwhile.
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
}

/** The same by a change of the disk's size. It writes nothing, and so does not stall the relays of this process. */
export function resize(site: Site, leave: number): void {
  const path = join(site.node.dataFolder, '..');
  const { blocks, bavail, bsize } = statfsSync(path);
  must('mount', ['-o', `remount,size=${(blocks - bavail) * bsize + leave}`, path]);
}

export function empty(site: Site): void {
  rmSync(ballast(site), { force: true });
}
