/**
 * The free disk space of the members. etcd exits when its disk is full, so the cluster refuses writes while a quorum of its
 * voters still has a reserve.
 */
import { statfs } from 'node:fs/promises';
import type { SpacePriority } from '@holdfast/core/storage/engine/engine';
import { sizesFor } from '../../storage/free-space.ts';
import { quorumOf } from './registry.ts';

/** etcd allocates its WAL in files of this size. Those of the bundled etcd are smaller. */
const WAL_FILE_BYTES = 64_000_000;

/** How much free space a disk has. 'reserve' is enough only for urgent writes. */
export type SpaceLevel = 'enough' | 'reserve' | 'none';

/** The free space that ordinary writes require, bytes. */
export function enoughBytes(diskBytes: number): number {
  return WAL_FILE_BYTES + sizesFor(diskBytes).reserve;
}

export function spaceLevelOf(freeBytes: number, diskBytes: number): SpaceLevel {
  if (freeBytes >= enoughBytes(diskBytes)) return 'enough';
  return freeBytes >= sizesFor(diskBytes).reserve / 4 ? 'reserve' : 'none';
}

/** A member's disk, as the status exchange reports it. Version 0.5.0 and earlier send no `diskBytes`. */
export type Disk = { readonly room: SpaceLevel; readonly freeBytes: number; readonly diskBytes?: number };

/** A file system that reports no size counts as having enough space. */
export const UNKNOWN_DISK: Disk = { room: 'enough', freeBytes: Number.MAX_SAFE_INTEGER };

export async function diskOf(folder: string): Promise<Disk> {
  const stats = await statfs(folder).catch(() => undefined);
  if (stats === undefined || stats.blocks === 0) return UNKNOWN_DISK;
  const [freeBytes, diskBytes] = [stats.bavail * stats.bsize, stats.blocks * stats.bsize];
  return { room: spaceLevelOf(freeBytes, diskBytes), freeBytes, diskBytes };
}

/** Whether a file of `bytes` fits beside the next log file. */
export function fits(bytes: number, disk: Disk | undefined): boolean {
  return disk !== undefined && disk.freeBytes >= bytes + WAL_FILE_BYTES;
}

/** How much can be written before the disk refuses ordinary writes. Negative if it does already. */
export function spareBytes({ freeBytes, diskBytes = Number.POSITIVE_INFINITY }: Disk): number {
  return freeBytes - enoughBytes(diskBytes);
}

/** The IDs of the nodes on which `bytes` more do not fit. `disk` is undefined for a node that does not respond. */
export function lackingSpace(
  nodes: readonly { readonly id: string; readonly disk: Disk | undefined }[],
  bytes: number,
): readonly string[] {
  return nodes.filter(({ disk }) => disk !== undefined && spareBytes(disk) < bytes).map(({ id }) => id);
}

/**
 * Returns the reason if too few voters have disk space for a write. `room`, a voter's level of free space, is undefined for a
 * voter that does not respond.
 */
export function whyQuorumDiskFull(
  voters: readonly { readonly id: string; readonly room: SpaceLevel | undefined }[],
  need: SpacePriority,
): string | undefined {
  const short = voters.filter(({ room }) => room === 'none' || (room === 'reserve' && need !== 'urgent'));
  const able = voters.filter((voter) => voter.room !== undefined && !short.includes(voter));
  if (short.length === 0 || able.length >= quorumOf(voters.length)) return undefined;
  return `no space left on device (Raft node ${short.map(({ id }) => `"${id}"`).join(', ')})`;
}
