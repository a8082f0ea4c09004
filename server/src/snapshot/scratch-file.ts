/** The file that holds a snapshot of Vault while it is converted. */
import { readSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { ScratchFile } from '@holdfast/core/backup/deps';
import { Fault, Refusal } from '@holdfast/core/base/refusal';
import { isOutOfSpace, sizesFor } from '../storage/room.ts';
import { writeWhole } from './batches.ts';
import { openNameless } from './pack.ts';

/** Without `given`, it is among the temporary files of the system. */
export async function scratchFile(given: string | undefined, bytes: number): Promise<ScratchFile> {
  const folder = given ?? tmpdir();
  const { bavail, blocks, bsize } = await statfs(folder);
  const needed = bytes + sizesFor(blocks * bsize).reserve;
  const noRoom = () =>
    new Refusal(507, `the snapshot needs ${Math.ceil(needed / 1e6)} MB of free disk in ${folder}`);
  if (blocks > 0 && bavail * bsize < needed) throw noRoom();
  const file = await openNameless(folder);
  return {
    async append(parts) {
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      await writeWhole(file, parts, length).catch((error: unknown) => {
        throw isOutOfSpace(error) ? noRoom() : error;
      });
    },
    read(offset, length) {
      const { buffer, byteOffset } = Buffer.allocUnsafe(length);
      const read = new Uint8Array(buffer, byteOffset, length);
      if (file.fd < 0 || readSync(file.fd, read, 0, length, offset) < length)
        throw new Fault('the scratch file of a snapshot was discarded or truncated');
      return read;
    },
    discard: () => file.close(),
  };
}
