/** etcd exits when its disk is full, so the cluster refuses writes while a quorum of its voters still has a reserve. */
import { statfs } from 'node:fs/promises';
import type { SpacePriority } from '@holdfast/core/storage/engine/engine';
import { sizesFor } from '../../storage/free-space.ts';
import { quorumOf } from './registry.ts';

/** etcd allocates its log in files of this size. Those of the bundled one are smaller. */
const WAL_FILE_BYTES = 64_000_000;

/** `reserve` is enough for urgent writes only. */
export type Room = 'enough' | 'reserve' | 'none';

/** What has to be free for ordinary writes. */
export function enoughBytes(diskBytes: number): number {
  return WAL_FILE_BYTES + sizesFor(diskBytes).reserve;
}

export function roomOf(freeBytes: number, diskBytes: number): Room {
  if (freeBytes >= enoughBytes(diskBytes)) return 'enough';
  return freeBytes >= sizesFor(diskBytes).reserve / 4 ? 'reserve' : 'none';
}

export type Disk = { readonly room: Room; readonly freeBytes: number };

/** A file system that tells nothing counts as having room. */
export const UNKNOWN_DISK: Disk = { room: 'enough', freeBytes: Number.MAX_SAFE_INTEGER };

export async function diskOf(folder: string): Promise<Disk> {
  const facts = await statfs(folder).catch(() => undefined);
  if (facts === undefined || facts.blocks === 0) return UNKNOWN_DISK;
  const freeBytes = facts.bavail * facts.bsize;
  return { room: roomOf(freeBytes, facts.blocks * facts.bsize), freeBytes };
}

/** Whether a file of `bytes` fits beside the next log file. */
export function fits(bytes: number, disk: Disk | undefined): boolean {
  return disk !== undefined && disk.freeBytes >= bytes + WAL_FILE_BYTES;
}

/** The IDs of the voters on which `bytes` more do not fit, if the others are no quorum. `disk` is undefined for one that does not answer. */
export function lackingSpace(
  voters: readonly { readonly id: string; readonly disk: Disk | undefined }[],
  bytes: number,
): readonly string[] {
  const able = voters.filter(({ disk }) => disk?.room === 'enough' && fits(bytes, disk));
  if (able.length >= quorumOf(voters.length)) return [];
  return voters.filter((voter) => voter.disk !== undefined && !able.includes(voter)).map(({ id }) => id);
}

/** `room` is undefined for a voter that does not answer. */
export function noRoomAmong(
  voters: readonly { readonly id: string; readonly room: Room | undefined }[],
  need: SpacePriority,
): string | undefined {
  const short = voters.filter(({ room }) => room === 'none' || (room === 'reserve' && need !== 'urgent'));
  const able = voters.filter((voter) => voter.room !== undefined && !short.includes(voter));
  if (short.length === 0 || able.length >= quorumOf(voters.length)) return undefined;
  return `no space left on device (Raft node ${short.map(({ id }) => `"${id}"`).join(', ')})`;
}
