/**
 * Packs a snapshot in the format that clients and tools know: gzip over tar with `meta.json`, `state.bin`, `SHA256SUMS` and
 * `SHA256SUMS.sealed`. docs/formats/snapshot.md shows one.
 *
 * A tar header gives a member's size before its content, and the size is known only at the end. So the state, which is the
 * content of `state.bin`, is written to an unlinked temporary file, and sent from there. A slow client then blocks nothing, and a
 * failure is an error response rather than a partial file.
 */
import { createHash, randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32, gzipSync } from 'node:zlib';
import { Refusal } from '@holdfast/core/base/refusal';
import type { Archive, ArchiveSummary } from '@holdfast/core/storage/archive/archive';
import { isOutOfSpace } from '../storage/free-space.ts';
import { BATCH_BYTES, writeInBatches } from './batches.ts';
import { SNAPSHOT_ID } from './open.ts';
import { type ScratchCipher, scratchCipher } from './scratch-cipher.ts';
import { TAR_END, tarHeader, tarPadding } from './tar.ts';

/** The reader of the file encrypts or hashes this much in one step. */
const PIECE_BYTES = 256 * 1024;

export type PackedFile = {
  readonly length: number;
  /** The content, which can be read once. The disk space is freed when it ends. */
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Frees the file without reading it. */
  discard(): Promise<void>;
};

/** Packs an archive. `folder` must have space for the whole state. Undefined selects the system's temporary folder. */
export async function packSnapshot(
  archive: Archive,
  folder: string | undefined,
  id: string = archive.isForeign ? SNAPSHOT_ID.raft : SNAPSHOT_ID.own,
): Promise<PackedFile> {
  const file = await openUnlinked(folder ?? tmpdir()).catch(refuseWhenFull);
  try {
    const hash = createHash('sha256');
    let size = 0;
    const raw = async function* () {
      for await (const piece of archive.state) {
        hash.update(piece);
        size += piece.length;
        yield piece;
      }
      yield tarPadding(size);
    };
    let written = 0;
    // Only the state of a Holdfast snapshot hides the names of its entries.
    const cipher: ScratchCipher = id === SNAPSHOT_ID.own ? (_, bytes) => bytes : scratchCipher();
    const stored = async function* () {
      for await (const piece of storedGzip(raw())) {
        yield cipher(written, piece);
        written += piece.length;
      }
    };
    for await (const _ of writeInBatches(file, stored()));
    const seconds = Math.floor(Date.now() / 1000);
    const meta = Buffer.from(`${JSON.stringify(metaOf(id, archive.summary(), size))}\n`);
    const sums = Buffer.from(`${sha256(meta)}  meta.json\n${hash.digest('hex')}  state.bin\n`);
    const head = gzipSync(
      Buffer.concat([member('meta.json', meta, seconds), tarHeader('state.bin', size, seconds)]),
    );
    const sealed = archive.seal(sums);
    const tail = gzipSync(
      Buffer.concat([
        member('SHA256SUMS', sums, seconds),
        member('SHA256SUMS.sealed', sealed, seconds),
        TAR_END,
      ]),
    );
    return {
      length: head.length + written + tail.length,
      bytes: joined(head, { file, length: written, cipher }, tail),
      discard: () => file.close(),
    };
  } catch (error) {
    await file.close();
    return refuseWhenFull(error);
  }
}

/** Opens an unlinked file, which disappears when it is closed, even after a crash. */
export async function openUnlinked(folder: string): Promise<FileHandle> {
  const path = join(folder, `.snapshot-${randomUUID()}`);
  const file = await open(path, 'wx+', 0o600);
  await unlink(path);
  return file;
}

async function* joined(
  head: Uint8Array,
  {
    file,
    length,
    cipher,
  }: { readonly file: FileHandle; readonly length: number; readonly cipher: ScratchCipher },
  tail: Uint8Array,
): AsyncGenerator<Uint8Array> {
  try {
    yield head;
    for (let at = 0; at < length;) {
      const batch = Buffer.allocUnsafe(Math.min(BATCH_BYTES, length - at));
      const { bytesRead } = await file.read(batch, 0, batch.length, at);
      if (bytesRead === 0) throw new Error('a snapshot became shorter while it was sent');
      for (let from = 0; from < bytesRead; from += PIECE_BYTES)
        yield cipher(at + from, batch.subarray(from, Math.min(from + PIECE_BYTES, bytesRead)));
      at += bytesRead;
    }
    yield tail;
  } finally {
    await file.close();
  }
}

function member(name: string, content: Uint8Array, seconds: number): Uint8Array {
  return Buffer.concat([tarHeader(name, content.length, seconds), content, tarPadding(content.length)]);
}

/** The fields of Vault's `meta.json`, by which tools describe a snapshot. It names no node. */
function metaOf(id: string, { index, term, lock }: ArchiveSummary, size: number): object {
  return {
    Version: 1,
    ID: id,
    Index: index,
    Term: term,
    Peers: null,
    Configuration: { Servers: [] },
    ConfigurationIndex: 0,
    Size: size,
    Lock: lock,
  };
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

function refuseWhenFull(error: unknown): never {
  throw isOutOfSpace(error)
    ? new Refusal(507, 'there is not enough disk space on the server to create a snapshot')
    : error;
}

/** Deflate, no flags, no time, written on Unix. */
const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3);
const BLOCK_BYTES_MAX = 0xffff;

/**
 * A gzip member (RFC 1952) of stored blocks (RFC 1951, section 3.2.4). Ciphertext does not compress, and zlib would copy it twice,
 * with a trip to the thread pool for each piece. Here the pieces pass as they are, between the headers.
 */
async function* storedGzip(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let crc = 0;
  let size = 0;
  yield HEADER;
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length; at += BLOCK_BYTES_MAX) {
      const block = piece.subarray(at, at + BLOCK_BYTES_MAX);
      crc = crc32(block, crc);
      yield* [blockHeader(block.length, false), block];
    }
    size += piece.length;
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc, 0);
  trailer.writeUInt32LE(size % 2 ** 32, 4);
  yield* [blockHeader(0, true), trailer];
}

function blockHeader(length: number, isLast: boolean): Uint8Array {
  return Uint8Array.of(Number(isLast), length, length >> 8, ~length, ~length >> 8);
}
