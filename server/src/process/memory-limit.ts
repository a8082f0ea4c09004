/** The memory that this process may use. Node.js reads only the process's own cgroup, and systemd sets limits on slices too. */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { undefinedOnError } from '@holdfast/api/values';

/** The smallest of the machine's memory and all limits, bytes. */
export function memoryBytes(): number {
  return Math.min(totalmem(), memoryLimit() || Number.POSITIVE_INFINITY);
}

/** The lowest memory limit of the cgroups, the container and `ulimit -d` in bytes, or 0 if there is none. */
export function memoryLimit(): number {
  const ofData = Number(/^Max data size\s+(\d+)/m.exec(readOrEmpty('/proc/self/limits'))?.[1]);
  const limits = [process.constrainedMemory(), ofData, ...cgroupLimits(readOrEmpty)].filter(
    (bytes) => bytes > 0,
  );
  return limits.length === 0 ? 0 : Math.min(...limits);
}

/** The memory limits of the process's cgroup and its ancestors, in cgroup v1 and v2. */
export function cgroupLimits(read: (path: string) => string): readonly number[] {
  const lines = read('/proc/self/cgroup').matchAll(/^\d+:(memory|):(\/.*)$/gm);
  return [...lines].flatMap(([, controller, path = '']) => {
    const files = controller ? ['memory.limit_in_bytes'] : ['memory.max', 'memory.high'];
    const root = controller ? '/sys/fs/cgroup/memory' : '/sys/fs/cgroup';
    return path
      .split('/')
      .map((_, at, names) => root + names.slice(0, at + 1).join('/'))
      .flatMap((folder) => files.map((file) => Number(read(`${folder}/${file}`))))
      .filter((bytes) => bytes > 0);
  });
}

/** Reads a file of /proc or /sys. */
export function readOrEmpty(path: string): string {
  // Another system, or a cgroup that the container does not show.
  return undefinedOnError(() => readFileSync(path, 'latin1')) ?? '';
}
