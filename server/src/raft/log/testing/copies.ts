/** Both ends of a store's copy, in memory. */
import assert from 'node:assert/strict';
import { type Bytes, EMPTY } from '@holdfast/core/base/bytes';
import type { HeldFiles } from '@holdfast/core/storage/ledger/copy/by-files';

export class MemoryCopy implements HeldFiles {
  readonly files: HeldFiles['files'];
  readonly left: Buffer[];
  isReleased = false;
  #piece = EMPTY;

  constructor(contents: readonly Buffer[]) {
    this.files = contents.map(({ length }, i) => ({ name: String(i), bytes: length }));
    this.left = contents.filter(({ length }) => length > 0);
  }

  async next(bytesMax = 1024 * 1024): Promise<Bytes> {
    // A piece is valid only until the next call.
    this.#piece.fill(0);
    const file = this.left.shift() ?? Buffer.alloc(0);
    if (file.length > bytesMax) this.left.unshift(file.subarray(bytesMax));
    this.#piece = Buffer.from(file.subarray(0, bytesMax));
    return this.#piece;
  }

  async release(): Promise<void> {
    this.isReleased = true;
  }
}

export async function readFiles(copy: HeldFiles): Promise<readonly Buffer[]> {
  const contents = copy.files.map(({ bytes }) => Buffer.alloc(bytes));
  for (const content of contents) {
    for (let at = 0; at < content.length;) {
      const piece = await copy.next();
      assert.ok(piece.length > 0);
      content.set(piece, at);
      at += piece.length;
    }
  }
  return contents;
}
