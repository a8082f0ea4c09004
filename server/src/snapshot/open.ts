/** Opens a snapshot file that arrives piece by piece, and checks it to its end. */
import { createHash, type Hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { badRequest, type Refusal } from '@holdfast/core/base/refusal';
import type { ArchiveFile, ArchiveRead } from '@holdfast/core/storage/archive/archive';
import { readTarHead, TAR_BLOCK_BYTES, tarPadding } from './tar.ts';

/** Largest of the small members. */
const SMALL_BYTES_MAX = 64 * 1024;

/** What `meta.json` says. */
export type SnapshotMeta = {
  readonly ID: string;
  readonly Size: number;
  readonly Index: number;
  readonly Term: number;
  readonly Version: number;
};

export type OpenedSnapshot<T> = ArchiveRead<T> & { readonly meta: SnapshotMeta };

/** As an upload. Errors of `source` itself pass through. */
export function archiveFile(source: AsyncIterable<Uint8Array>): ArchiveFile {
  return { read: (take) => openSnapshot(source, take) };
}

/** Refusal 400 with the cause when it is none, or no whole one. */
export async function openSnapshot<T>(
  source: AsyncIterable<Uint8Array>,
  take: (state: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<OpenedSnapshot<T>> {
  const input = new Input(source);
  try {
    return await readMembers(input, take);
  } catch (error) {
    throw input.causeOf(error);
  } finally {
    input.end();
  }
}

/** What the begin of a snapshot says of it, unchecked; undefined when it says nothing. */
export async function readSnapshotMeta(source: AsyncIterable<Uint8Array>): Promise<SnapshotMeta | undefined> {
  const input = new Input(source);
  try {
    const head = readTarHead(await input.take(TAR_BLOCK_BYTES));
    if (head === undefined || head === 'end' || head.name !== 'meta.json' || head.size > SMALL_BYTES_MAX) {
      return undefined;
    }
    return JSON.parse((await input.take(head.size)).toString('utf8'));
  } catch {
    return undefined;
  } finally {
    input.end();
  }
}

async function readMembers<T>(
  input: Input,
  take: (state: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<OpenedSnapshot<T>> {
  const hashes = new Map<string, string>();
  const small = new Map<string, Buffer>();
  let taken: { readonly value: T } | undefined;
  for (;;) {
    const head = readTarHead(await input.take(TAR_BLOCK_BYTES));
    if (head === undefined) throw notOne();
    if (head === 'end') break;
    const { name, size, plain } = head;
    if (name === 'state.bin' && plain && taken === undefined) {
      const state = { left: size, hash: createHash('sha256') };
      taken = { value: await take(input.member(state)) };
      // What `take` did not want is part of the file, too.
      for await (const _ of input.member(state));
      hashes.set(name, state.hash.digest('hex'));
    } else if (size > SMALL_BYTES_MAX) throw notOne();
    else {
      const content = await input.take(size);
      if (plain) small.set(name, content);
      hashes.set(name, createHash('sha256').update(content).digest('hex'));
    }
    await input.take(tarPadding(size).length);
  }
  await input.finish();
  const meta = small.get('meta.json');
  const sums = small.get('SHA256SUMS');
  const sealedSums = small.get('SHA256SUMS.sealed');
  if (taken === undefined || meta === undefined || sums === undefined || sealedSums === undefined)
    throw notOne();
  const listed = new Map(
    sums
      .toString('utf8')
      .split('\n')
      .map((line) => [line.slice(66), line.slice(0, 64)]),
  );
  for (const name of ['meta.json', 'state.bin']) {
    if (listed.get(name) !== hashes.get(name)) {
      throw badRequest(`the snapshot was modified or is damaged: ${name} does not match its checksum`);
    }
  }
  return { taken: taken.value, sums, sealedSums, meta: JSON.parse(meta.toString('utf8')) };
}

function notOne(): Refusal {
  return badRequest('the file is not a snapshot');
}

/** The unpacked bytes, taken in the portions that are needed. */
class Input {
  readonly #gunzip = createGunzip();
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
      const part = await this.#some(left);
      parts.push(part);
      left -= part.length;
    }
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
  }

  /** What is left of a member, piece by piece. */
  async *member(state: { left: number; readonly hash: Hash }): AsyncGenerator<Uint8Array> {
    while (state.left > 0) {
      const part = await this.#some(state.left);
      state.left -= part.length;
      state.hash.update(part);
      yield part;
    }
  }

  /** To the end of the file: the last checksum of gzip stands there. */
  async finish(): Promise<void> {
    this.#rest = Buffer.alloc(0);
    while (!(await this.#chunks.next()).done);
  }

  end(): void {
    this.#source.destroy();
    this.#gunzip.destroy();
  }

  /** An error of zlib in words that say what is the matter with the file. */
  causeOf(error: unknown): unknown {
    if (this.#sourceError !== undefined) return this.#sourceError;
    if (this.#received === 0) return badRequest('the snapshot is empty');
    const code = error instanceof Error ? (error as NodeJS.ErrnoException).code : undefined;
    if (error instanceof CutOff || code === 'Z_BUF_ERROR') {
      return badRequest('the snapshot is truncated: its end is missing');
    }
    if (code === 'Z_DATA_ERROR') {
      return error instanceof Error && error.message === 'incorrect header check'
        ? notOne()
        : badRequest('the snapshot was modified or is damaged: it cannot be unpacked');
    }
    return error;
  }

  async #some(most: number): Promise<Buffer> {
    while (this.#rest.length === 0) {
      const next = await this.#chunks.next();
      if (next.done) throw new CutOff('the file ends');
      this.#rest = next.value;
    }
    const part = this.#rest.subarray(0, most);
    this.#rest = this.#rest.subarray(part.length);
    return part;
  }
}

class CutOff extends Error {}
