/**
 * Reads a snapshot file that arrives as a stream, and verifies it to its end. The file is a gzipped tar archive. Its member
 * `state.bin`, the state, holds the data, and the small members hold metadata and checksums. A foreign snapshot is one with the
 * data of Vault or OpenBao.
 */
import { createHash, type Hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { undefinedOnError } from '@holdfast/api/values';
import { badRequest, type Refusal } from '@holdfast/core/base/refusal';
import type { ArchiveFile, ArchiveRead, ForeignArchive } from '@holdfast/core/storage/archive/archive';
import { paxSize, readTarHeader, TAR_BLOCK_BYTES, type TarMember, tarPadding } from './tar.ts';

/** The size limit of the tar members other than the state. `meta.json` has the keyring, which may fill a storage entry. */
const SMALL_BYTES_MAX = 2 * 1024 * 1024;
const SMALL_MEMBERS_MAX = 32;
/**
 * The size of the decompressed pieces. They are large because under load each waits for a turn of the event loop. Hashing one
 * takes about a millisecond. From 256 KiB on, malloc would map new pages for each (bin/holdfast).
 */
const PIECE_BYTES = 248 * 1024;

/** The `ID` in the files that Holdfast packs. Vault and OpenBao write `bolt-snapshot`. */
export const SNAPSHOT_ID = {
  own: 'holdfast-snapshot',
  files: 'vault-file-storage',
  raft: 'bolt-snapshot',
} as const;

/** The contents of `meta.json`. */
export type SnapshotMeta = {
  readonly ID: string;
  readonly Size: number;
  readonly Index: number;
  readonly Term: number;
  readonly Version: number;
  /** In a Holdfast snapshot: what unlocks its state. */
  readonly Lock?: unknown;
};

export type OpenedSnapshot<T> = ArchiveRead<T> & { readonly meta: SnapshotMeta };

/** Wraps an uploaded snapshot. Errors of `source` itself pass through. */
export function archiveFile(source: AsyncIterable<Uint8Array>): ArchiveFile {
  let opened: TarReader | undefined;
  const members = () => (opened ??= new TarReader(new GunzipReader(source)));
  return {
    foreign: () => members().foreign(),
    lock: () => members().peek((meta) => meta?.Lock),
    read: (take) => members().read(take),
    close: () => opened?.close(),
  };
}

/** Reads a snapshot, and passes its state to `take`. Throws Refusal 400 with the cause if it is not a snapshot, or is incomplete. */
export function openSnapshot<T>(
  source: AsyncIterable<Uint8Array>,
  take: (state: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<OpenedSnapshot<T>> {
  return new TarReader(new GunzipReader(source)).read(take);
}

/** Reads the metadata at the start of a snapshot, without verifying it. Undefined if there is none. */
export function readSnapshotMeta(source: AsyncIterable<Uint8Array>): Promise<SnapshotMeta | undefined> {
  const members = new TarReader(new GunzipReader(source));
  return members
    .peek((meta) => meta)
    .catch(() => undefined)
    .finally(() => members.close());
}

class TarReader {
  readonly #input: GunzipReader;
  readonly #small = new Map<string, Buffer>();
  #stateHead: Promise<TarMember> | undefined;

  constructor(input: GunzipReader) {
    this.#input = input;
  }

  /** Reads the members before the state. */
  stateHead(): Promise<TarMember> {
    this.#stateHead ??= this.#readSmall().then((head) => head ?? Promise.reject(notASnapshot()));
    return this.#stateHead;
  }

  meta(): SnapshotMeta | undefined {
    return undefinedOnError(() => JSON.parse(String(this.#small.get('meta.json'))) ?? undefined);
  }

  /** Passes the members before the state to `look`. They are not verified yet. */
  async peek<T>(look: (meta: SnapshotMeta | undefined, state: TarMember) => T): Promise<T> {
    try {
      const state = await this.stateHead();
      return look(this.meta(), state);
    } catch (error) {
      this.close();
      throw this.#input.causeOf(error);
    }
  }

  close(): void {
    this.#input.end();
  }

  foreign(): Promise<ForeignArchive | undefined> {
    return this.peek((meta, { size, seconds }) => {
      if (meta === undefined || meta.ID === SNAPSHOT_ID.own) return undefined;
      if (!Number.isSafeInteger(meta.Index) || !Number.isSafeInteger(meta.Term)) throw notASnapshot();
      const kind = meta.ID === SNAPSHOT_ID.files ? 'files' : 'raft';
      return {
        kind,
        bytes: size,
        index: meta.Index,
        term: meta.Term,
        takenAt: seconds * 1000,
        voters: votersOf(meta),
      };
    });
  }

  async read<T>(take: (state: AsyncIterable<Uint8Array>) => Promise<T>): Promise<OpenedSnapshot<T>> {
    const input = this.#input;
    try {
      const { size } = await this.stateHead();
      const state = { left: size, hash: createHash('sha256') };
      const taken = await take(input.member(state));
      // Read what `take` has left, because the checksum covers it too.
      for await (const _ of input.member(state));
      await input.take(tarPadding(size).length);
      if ((await this.#readSmall()) !== undefined) throw notASnapshot();
      await input.finish();
      return { taken, ...this.#verifyChecksums(state.hash) };
    } catch (error) {
      throw input.causeOf(error);
    } finally {
      input.end();
    }
  }

  /** Reads small members up to the header of a state, which it returns, or to the end of the archive. */
  async #readSmall(): Promise<TarMember | undefined> {
    let givenSize: number | undefined;
    for (let count = 0; count < SMALL_MEMBERS_MAX; count++) {
      const head = readTarHeader(await this.#input.take(TAR_BLOCK_BYTES));
      if (head === 'end') return undefined;
      if (head === undefined) break;
      const size = givenSize ?? head.size;
      if (head.name === 'state.bin' && head.kind === 'file') return { ...head, size };
      // A duplicate name is rejected, because the checksum could cover a different member than the one that is used.
      if (size > SMALL_BYTES_MAX || this.#small.has(head.name)) break;
      const content = await this.#input.take(size);
      if (head.kind === 'file') this.#small.set(head.name, content);
      givenSize = head.kind === 'pax' ? paxSize(content) : undefined;
      await this.#input.take(tarPadding(size).length);
    }
    throw notASnapshot();
  }

  #verifyChecksums(stateHash: Hash): Omit<OpenedSnapshot<unknown>, 'taken'> {
    const metaFile = this.#small.get('meta.json');
    const sums = this.#small.get('SHA256SUMS');
    if (metaFile === undefined || sums === undefined) throw notASnapshot();
    const lines = sums.toString('utf8').split('\n');
    const listed = new Map(lines.map((line) => [line.slice(66), line.slice(0, 64)]));
    const hashes = { 'meta.json': createHash('sha256').update(metaFile), 'state.bin': stateHash };
    for (const [name, hash] of Object.entries(hashes)) {
      if (listed.get(name) !== hash.digest('hex'))
        throw badRequest(`the snapshot was modified or is damaged: ${name} does not match its checksum`);
    }
    const meta = this.meta();
    if (meta === undefined) throw notASnapshot();
    const sealedSums = this.#small.get('SHA256SUMS.sealed');
    if (sealedSums === undefined)
      throw badRequest(
        'the snapshot is incomplete: SHA256SUMS.sealed is missing; check the seal of the server that wrote it',
      );
    return { sums, sealedSums, meta };
  }
}

function notASnapshot(): Refusal {
  return badRequest('the file is not a snapshot');
}

/** The decompressed bytes, read in the portions that are needed. */
class GunzipReader {
  readonly #gunzip = createGunzip({ chunkSize: PIECE_BYTES });
  readonly #source: Readable;
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);
  #received = 0;
  #sourceError: unknown;

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = Readable.from(this.#counted(source), { objectMode: false });
    this.#source.on('error', (error) => {
      this.#sourceError = error;
      this.#gunzip.destroy(error);
    });
    this.#chunks = this.#source.pipe(this.#gunzip)[Symbol.asyncIterator]();
  }

  async *#counted(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of source) {
      this.#received += chunk.length;
      yield chunk;
    }
  }

  /** Exactly `count` bytes. */
  async take(count: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    let left = count;
    while (left > 0) {
      const part = await this.#readUpTo(left);
      parts.push(part);
      left -= part.length;
    }
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
  }

  /** What is left of a member, piece by piece. */
  async *member(state: { left: number; readonly hash: Hash }): AsyncGenerator<Uint8Array> {
    while (state.left > 0) {
      const part = await this.#readUpTo(state.left);
      state.left -= part.length;
      state.hash.update(part);
      yield part;
    }
  }

  /** Reads to the end of the file, where gzip's last checksum is. */
  async finish(): Promise<void> {
    this.#rest = Buffer.alloc(0);
    while (!(await this.#chunks.next()).done);
  }

  end(): void {
    this.#source.destroy();
    this.#gunzip.destroy();
  }

  /** Converts a zlib error to a message that says what is wrong with the file. */
  causeOf(error: unknown): unknown {
    if (this.#sourceError !== undefined) return this.#sourceError;
    if (this.#received === 0) return badRequest('the snapshot is empty');
    const code = error instanceof Error ? (error as NodeJS.ErrnoException).code : undefined;
    if (error instanceof Truncated || code === 'Z_BUF_ERROR') {
      return badRequest('the snapshot is truncated: its end is missing');
    }
    if (code === 'Z_DATA_ERROR') {
      return error instanceof Error && error.message === 'incorrect header check'
        ? notASnapshot()
        : badRequest('the snapshot was modified or is damaged: it cannot be unpacked');
    }
    return error;
  }

  async #readUpTo(most: number): Promise<Buffer> {
    while (this.#rest.length === 0) {
      const next = await this.#chunks.next();
      if (next.done) throw new Truncated('the file ends');
      this.#rest = next.value;
    }
    const part = this.#rest.subarray(0, most);
    this.#rest = this.#rest.subarray(part.length);
    return part;
  }
}

class Truncated extends Error {}

/** Another program wrote `meta`, so no field is certain. A voter has the suffrage 0. */
function votersOf(meta: unknown): readonly string[] {
  const servers: unknown = Object(meta).Configuration?.Servers;
  if (!Array.isArray(servers)) return [];
  return servers
    .filter((one) => one?.Suffrage === 0 && typeof one.Address === 'string')
    .map((one) => one.Address);
}
