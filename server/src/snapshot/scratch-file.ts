/** The encrypted file that holds a snapshot while it is converted, exported, merged or loaded. */
import { readSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { ScratchFile } from '@holdfast/core/backup/deps';
import { Fault, Refusal } from '@holdfast/core/base/refusal';
import { isOutOfSpace, sizesFor } from '../storage/free-space.ts';
import { writeWhole } from './batches.ts';
import { openUnlinked } from './pack.ts';
import { scratchCipher } from './scratch-cipher.ts';

/** Creates the file in the folder `given`, or else in the system's temporary folder. */
export async function scratchFile(given: string | undefined, bytes: number): Promise<ScratchFile> {
  const folder = given ?? tmpdir();
  let [written, promised, reserve] = [0, 0, 0];
  const noSpace = () =>
    new Refusal(
      507,
      `the snapshot needs ${Math.ceil((promised + reserve) / 1e6)} MB of free disk in ${folder}`,
    );
  const requireSpace = async (more: number) => {
    const { bavail, blocks, bsize } = await statfs(folder);
    promised = written + more;
    reserve = sizesFor(blocks * bsize).reserve;
    if (blocks > 0 && bavail * bsize < more + reserve) throw noSpace();
  };
  await requireSpace(bytes);
  const file = await openUnlinked(folder);
  const cipher = scratchCipher();
  return {
    async append(parts) {
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      // An upload need not declare its size, and must also leave the reserve for the live data.
      if (written + length > promised) await requireSpace(length);
      const encrypted = cipher(written, Buffer.concat(parts, length));
      written += length;
      await writeWhole(file, [encrypted], length).catch((error: unknown) => {
        throw isOutOfSpace(error) ? noSpace() : error;
      });
    },
    read(offset, length) {
      const read = Buffer.allocUnsafe(length);
      if (file.fd < 0 || readSync(file.fd, read, 0, length, offset) < length)
        throw new Fault('the scratch file of a snapshot was discarded or truncated');
      return cipher(offset, read);
    },
    discard: () => file.close(),
  };
}
