/** A small file system that a test can fill. */
import { appendFileSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cleanup, Site } from '../../tools/cluster/builder.ts';
import { must, needPrograms, needRoot } from '../../tools/need.ts';

const MARGIN_BYTES = 2 * 1024 * 1024;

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
  appendUntilFull(ballast(site), Math.max(0, bavail * bsize - leave));
}

/** Like `fill`, but by resizing the disk. It writes nothing, and so does not stall the relays of this process. */
export function resize(site: Site, leave: number): void {
  shrink(join(site.node.dataFolder, '..'), leave);
}

/** Leaves no free space on the disk that is mounted at `path`, until the returned function is called. */
export function exhaust(path: string): () => void {
  const { blocks, bsize } = statfsSync(path);
  const file = join(path, 'exhausted');
  // A disk cannot shrink below what is used, and that may grow meanwhile.
  shrink(path, MARGIN_BYTES);
  appendUntilFull(file, 2 * MARGIN_BYTES);
  return () => {
    rmSync(file, { force: true });
    must('mount', ['-o', `remount,size=${blocks * bsize}`, path]);
  };
}

export function empty(site: Site): void {
  rmSync(ballast(site), { force: true });
}

function shrink(path: string, leave: number): void {
  const { blocks, bavail, bsize } = statfsSync(path);
  must('mount', ['-o', `remount,size=${(blocks - bavail) * bsize + leave}`, path]);
}

function appendUntilFull(file: string, bytes: number): void {
  try {
    appendFileSync(file, Buffer.alloc(bytes));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
}
