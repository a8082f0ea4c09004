/**
 * The file that says how far a Raft member's WAL is synced. A power loss may tear any frame after that position. Tables and
 * checkpoints hold only commits before it, so a WAL that ends earlier is damaged.
 *
 *   8 bytes segment | 8 bytes offset | 4 bytes checksum
 */
import { BinaryReader, BinaryWriter } from '../../../base/binary.ts';
import { type Bytes, concat, equalConstantTime } from '../../../base/bytes.ts';
import type { Volume, VolumeFile, WalPosition } from '../../engine/volume.ts';

export const SYNC_MARK_NAME = 'synced';
const MARK_BYTES = 20;

export class SyncMark {
  readonly #volume: Volume;
  readonly #path: string;
  #file: VolumeFile | undefined;
  #position: WalPosition | undefined;

  constructor(volume: Volume, folder: string) {
    this.#volume = volume;
    this.#path = `${folder}/${SYNC_MARK_NAME}`;
  }

  /** Undefined while the file is missing or damaged. */
  get position(): WalPosition | undefined {
    return this.#position;
  }

  async read(): Promise<void> {
    this.#file = await this.#volume.open(this.#path);
    const bytes = await this.#file?.read(0, MARK_BYTES);
    if (bytes?.length !== MARK_BYTES) return;
    const checksum = new BinaryWriter(4).uint32(this.#volume.checksum(bytes.subarray(0, -4))).finish();
    if (!equalConstantTime(checksum, bytes.subarray(-4))) return;
    // The last process may have written it without a sync.
    await this.#file?.sync();
    const input = new BinaryReader(bytes);
    this.#position = { segment: input.uint64(), offset: input.uint64() };
  }

  /** Writes in place, within one sector, so that it needs one sync and no free space. */
  async write(position: WalPosition): Promise<void> {
    this.#file ??= await this.#volume.create(this.#path);
    await this.#file.write(0, encodeSyncMark(this.#volume, position));
    await this.#file.sync();
    this.#position = position;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}

export function encodeSyncMark(volume: Volume, { segment, offset }: WalPosition): Bytes {
  const body = new BinaryWriter(MARK_BYTES).uint64(segment).uint64(offset).finish();
  return concat(body, new BinaryWriter(4).uint32(volume.checksum(body)).finish());
}
