/** Reports disk usage as gauges. Disks are measured separately from scrapes, which a hung disk must not block. */
import { statfs } from 'node:fs/promises';
import type { Metrics } from '@holdfast/core/base/env';
import { spaceLevelOf } from './raft/member/disk-space.ts';
import { sizesFor } from './storage/free-space.ts';

const MEASURE_MS = 1000;

/**
 * Measures a disk periodically. `take` gets undefined while the file system reports no size. Like the functions below, it returns
 * the function that stops it.
 */
export function watchDisk(
  path: string,
  take: (disk: { readonly free: number; readonly size: number } | undefined) => void,
): () => void {
  const timer = setTimeout(measure, MEASURE_MS).unref();
  let isStopped = false;
  async function measure(): Promise<void> {
    const facts = await statfs(path).catch(() => undefined);
    if (isStopped) return;
    timer.refresh();
    take(facts?.blocks ? { free: facts.bavail * facts.bsize, size: facts.blocks * facts.bsize } : undefined);
  }
  void measure();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}

/** Reports the free space and size of the storage's disk, and whether it is too full for writes. */
export function reportDisk(metrics: Metrics, path: string, isRaftMember: () => boolean): () => void {
  return watchDisk(path, (disk) => {
    if (disk === undefined) return metrics.withdraw(/^vault\.storage\.disk\./);
    const { free, size } = disk;
    const isFull = isRaftMember() ? spaceLevelOf(free, size) !== 'enough' : free < sizesFor(size).reserve;
    metrics.gauge('vault.storage.disk.free_bytes', free);
    metrics.gauge('vault.storage.disk.size_bytes', size);
    metrics.gauge('vault.storage.disk.full', Number(isFull));
  });
}

/**
 * Reports the disk of an audit directory. Stopping it also removes the gauges of other directories, which return with their next
 * measurement.
 */
export function reportAuditDisk(metrics: Metrics, directory: string): () => void {
  const stop = watchDisk(directory, (disk) => {
    if (disk === undefined) return;
    metrics.gauge('vault.audit.disk.free_bytes', disk.free, { directory });
    metrics.gauge('vault.audit.disk.size_bytes', disk.size, { directory });
  });
  return () => {
    stop();
    metrics.withdraw(/^vault\.audit\.disk\./);
  };
}
