/** The disk of the storage directory as gauges. They are measured apart from scrapes, which a hung disk must not block. */
import { statfs } from 'node:fs/promises';
import type { Metrics } from '@holdfast/core/base/env';
import { roomOf } from './raft/member/disk-room.ts';
import { sizesFor } from './storage/room.ts';

const MEASURE_MS = 1000;

/** Returns the function that stops it. */
export function reportDisk(metrics: Metrics, path: string, isRaftMember: () => boolean): () => void {
  const timer = setTimeout(measure, MEASURE_MS).unref();
  async function measure(): Promise<void> {
    const facts = await statfs(path).catch(() => undefined);
    timer.refresh();
    if (facts === undefined || facts.blocks === 0) return metrics.withdraw(/^vault\.storage\.disk\./);
    const [free, size] = [facts.bavail * facts.bsize, facts.blocks * facts.bsize];
    const isFull = isRaftMember() ? roomOf(free, size) !== 'enough' : free < sizesFor(size).reserve;
    metrics.gauge('vault.storage.disk.free_bytes', free);
    metrics.gauge('vault.storage.disk.size_bytes', size);
    metrics.gauge('vault.storage.disk.full', Number(isFull));
  }
  void measure();
  return () => clearTimeout(timer);
}
