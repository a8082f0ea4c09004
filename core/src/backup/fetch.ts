/** Reads backup files in a known order. Small ones are fetched ahead and in parallel, because each costs a round trip. */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '../base/bytes.ts';
import { Refusal } from '../base/refusal.ts';
import type { ArchiveFile } from '../storage/archive/archive.ts';
import { decrypted } from '../storage/archive/encryption.ts';
import { type BackupDeps, type Destination, requireBackupIo, type StoredFile } from './deps.ts';

/** The most that waits in memory. A file of more than a quarter of it is streamed when its turn comes. */
const AHEAD_BYTES_MAX = 32 * 1024 * 1024;

export class Fetcher implements Disposable {
  readonly #deps: BackupDeps;
  readonly #destination: Destination;
  readonly #received: (bytes: number) => void;
  /** The small files that were not asked for yet, in order. */
  readonly #waiting: Set<StoredFile>;
  readonly #ahead = new Map<StoredFile, Promise<AsyncIterable<Bytes>>>();
  #aheadBytes = 0;
  #inFlight = 0;
  #bytes = 0;

  /** `received` gets the number of bytes that were read so far. */
  constructor(
    deps: BackupDeps,
    destination: Destination,
    files: readonly StoredFile[],
    received: (bytes: number) => void = () => undefined,
  ) {
    this.#deps = deps;
    this.#destination = destination;
    this.#received = received;
    this.#waiting = new Set(files.filter(({ bytes }) => bytes <= AHEAD_BYTES_MAX / 4));
    this.#fetchAhead();
  }

  /** Opens a file as it is stored. Reading it throws Refusal 400 if it is damaged, and 503 if it cannot be fetched. */
  open(file: StoredFile): ArchiveFile {
    return requireBackupIo(this.#deps).unpack(this.#bytesOf(file));
  }

  /** Like `open`, and decrypts a file of this cluster's lineage. */
  openOwn(file: StoredFile): ArchiveFile {
    const { env, barrier } = this.#deps;
    return decrypted(env.crypto, (message) => barrier.lineageMac(message), this.open(file));
  }

  [Symbol.dispose](): void {
    this.#waiting.clear();
    this.#ahead.clear();
  }

  async *#bytesOf(file: StoredFile): AsyncGenerator<Bytes> {
    const ahead = this.#ahead.get(file);
    if (this.#ahead.delete(file)) this.#aheadBytes -= file.bytes;
    this.#waiting.delete(file);
    this.#fetchAhead();
    try {
      for await (const piece of (await ahead) ?? this.#destination.get(file)) {
        this.#bytes += piece.length;
        this.#received(this.#bytes);
        yield piece;
      }
    } catch (error) {
      throw new Refusal(503, messageOf(error));
    }
  }

  #fetchAhead(): void {
    for (const file of this.#waiting) {
      if (this.#inFlight >= this.#destination.parallel || this.#aheadBytes + file.bytes > AHEAD_BYTES_MAX)
        return;
      this.#waiting.delete(file);
      this.#inFlight += 1;
      this.#aheadBytes += file.bytes;
      const fetched = buffered(this.#destination.get(file), file.bytes);
      this.#ahead.set(file, fetched);
      fetched.then(
        () => {
          this.#inFlight -= 1;
          this.#fetchAhead();
        },
        // The reader gets the error with this file, and needs none of the later ones.
        () => this.#waiting.clear(),
      );
    }
  }
}

/** Reads `content` into memory. What exceeds the listed size is read later. */
async function buffered(content: AsyncIterable<Bytes>, listedBytes: number): Promise<AsyncIterable<Bytes>> {
  const rest = content[Symbol.asyncIterator]();
  const pieces: Bytes[] = [];
  for (let bytes = 0; bytes <= listedBytes;) {
    const next = await rest.next();
    if (next.done) break;
    pieces.push(next.value);
    bytes += next.value.length;
  }
  return {
    async *[Symbol.asyncIterator]() {
      yield* pieces;
      yield* { [Symbol.asyncIterator]: () => rest };
    },
  };
}
