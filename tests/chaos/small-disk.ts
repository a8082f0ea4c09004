/** A small file system that a scenario can fill. */
import { appendFileSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { must, needPrograms, needRoot } from '../../tools/need.ts';
import type { Site } from '../acceptance/site.ts';
import type { World } from './world.ts';

/** Mounts `mib` MiB until the end of `world`, and returns the path of a data directory on it. */
export function smallDisk(world: World, name: string, mib: number): string {
  needRoot('a small file system is mounted for the data');
  needPrograms('mount');
  const path = world.folder(name);
  must('mount', ['-t', 'tmpfs', '-o', `size=${mib}m,mode=0700`, 'holdfast-chaos', path]);
  world.after(async () => {
    must('umount', ['-l', path]);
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

export function empty(site: Site): void {
  rmSync(ballast(site), { force: true });
}
