/** What a DR secondary has on its disk beyond its head: the synced part of its inbox. */
import { firstIndexOf, recordsIn } from '@holdfast/core/storage/ledger/inbox/format';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import { crc32 } from '@holdfast/server/crypto/symmetric';
import { FolderDisk } from '../world/folder-disk.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

/** The last WAL entry that `machine` has on its disk, applied or not. */
export function durableHead(world: World, { name, disk }: Machine): Pick<Head, 'index' | 'hash'> | undefined {
  const standing = world.history.standing(name);
  const files = disk instanceof FolderDisk ? disk.folders?.content.files : undefined;
  if (standing === undefined || standing.repairing || files === undefined) return standing?.head;
  const folder = `generations/${standing.generation}/`;
  const inbox = [...files]
    .filter(([path]) => path.startsWith(folder) && firstIndexOf(path.slice(folder.length)) !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  let last: Pick<Head, 'index' | 'hash'> = standing.head;
  for (const [, { durable }] of inbox) {
    for (const { encoded, record } of recordsIn(durable, crc32))
      if (record.previousHash === last.hash) last = encoded;
  }
  return last;
}
