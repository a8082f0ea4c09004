/**
 * Reads stored values for a request worker. If the writer (the main thread) shares the pages of its Merkle index, the writer only
 * fetches the row, and the worker verifies it against the index (R6: damaged data is never served). The writer reads and verifies
 * any key that is marked as changed since the pages were written, or that fails the check.
 */

import { type Bytes, equalConstantTime } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { slabUtf8 } from '../../base/slab.ts';
import type { Key } from '../../storage/engine/engine.ts';
import { keyClassOf } from '../../storage/ledger/layout/rows.ts';
import { DamagedPage, type Pages } from '../../storage/ledger/pages/pages.ts';
import { type FileReader, Marks, openShared } from '../../storage/ledger/pages/shared-index.ts';
import type { ToWriter } from './calls.ts';

export type PageReadsDeps = {
  readonly env: Pick<Env, 'clock' | 'crypto'>;
  readonly writer: ToWriter;
  /** Absent where a worker cannot read the writer's files. */
  readonly fileOf?: FileReader | undefined;
};

type Index = { readonly marks: Marks; readonly shared: Pages; readonly local: Pages };

/** Minimum interval between two requests for the pages, in ms. Most storage types have no pages. */
const REQUEST_INTERVAL_MS = 1000;

export class PageReads {
  readonly #deps: PageReadsDeps;
  #index: Index | undefined;
  #requestedAt = Number.NEGATIVE_INFINITY;

  constructor(deps: PageReadsDeps) {
    this.#deps = deps;
  }

  read(key: Key): Promise<Bytes | undefined> {
    if (this.#index === undefined || this.#index.marks.isSuperseded) this.#requestIndex();
    const index = this.#index;
    const keyClass = keyClassOf(key);
    if (index === undefined || (keyClass !== 'shared' && keyClass !== 'local'))
      return this.#deps.writer.call('get', key);
    return this.#checked(key, index[keyClass], index.marks);
  }

  async #checked(key: Key, pages: Pages, marks: Marks): Promise<Bytes | undefined> {
    const { env, writer } = this.#deps;
    const keyHash = env.crypto.sha256(slabUtf8(key));
    try {
      if (!marks.has(keyHash)) {
        const expected = await pages.find(keyHash);
        const value = expected && (await writer.call('getUnchecked', key));
        const matchesIndex =
          expected === undefined ||
          (value !== undefined && equalConstantTime(expected, env.crypto.sha256(value)));
        if (matchesIndex && !marks.has(keyHash)) return value;
      }
    } catch (error) {
      if (!(error instanceof DamagedPage)) throw error;
    }
    return writer.call('get', key);
  }

  #requestIndex(): void {
    const { env, writer, fileOf } = this.#deps;
    this.#index = undefined;
    if (fileOf === undefined || env.clock.monotonic() - this.#requestedAt < REQUEST_INTERVAL_MS) return;
    this.#requestedAt = env.clock.monotonic();
    const checksum = (bytes: Bytes) => env.crypto.crc32(bytes);
    writer.call('sharedIndex').then(
      (index) => {
        this.#index = index && {
          marks: new Marks(index.marks),
          shared: openShared(index.shared, fileOf, checksum),
          local: openShared(index.local, fileOf, checksum),
        };
      },
      // The session is ending.
      () => undefined,
    );
  }
}
