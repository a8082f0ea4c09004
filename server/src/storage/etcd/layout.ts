/**
 * The etcd keys of the engine and the leaser. docs/formats/etcd.md describes them. A large value is stored in `parts`. A commit
 * that is too large for one transaction is staged as `pieces`. `nodes` holds the heartbeats.
 */
import { createHash } from 'node:crypto';
import type { Bytes } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import type { Key } from '@holdfast/core/storage/engine/engine';
import { type Operation, withPrefix } from './api.ts';

/** The prefix in the etcd of a Raft cluster. */
export const RAFT_PREFIX = 'holdfast/';

/** Larger values are stored in parts of this size, so that each fits into a request of an etcd with default limits. */
const PART_BYTES = 512 * 1024;
const INLINE = 0;
const IN_PARTS = 1;

export type Span = { readonly key: Buffer; readonly rangeEnd: Buffer };

export class Layout {
  readonly writer: Buffer;
  readonly lease: Buffer;
  /** Exists from the commit point of a staged commit until all of it is applied. */
  readonly staged: Buffer;
  readonly rows: Span;
  readonly pieces: Span;
  /** One empty key for each row whose value is in parts. */
  readonly large: Span;
  readonly nodes: Span;
  readonly #prefix: string;

  constructor(prefix: string) {
    this.#prefix = prefix;
    this.writer = Buffer.from(`${prefix}writer`);
    this.lease = Buffer.from(`${prefix}lease`);
    this.staged = Buffer.from(`${prefix}staged`);
    this.rows = withPrefix(`${prefix}r/`);
    this.pieces = withPrefix(`${prefix}piece/`);
    this.large = withPrefix(`${prefix}large/`);
    this.nodes = withPrefix(`${prefix}node/`);
  }

  row(key: Key): Buffer {
    return Buffer.from(`${this.#prefix}r/${key}`);
  }

  piece(index: number): Buffer {
    return Buffer.from(`${this.#prefix}piece/${sortable(index)}`);
  }

  node(id: string): Buffer {
    return Buffer.from(`${this.#prefix}node/${id}`);
  }

  /** The key range of a value's parts, starting at part number `first`. */
  parts(key: Key, first = 0): Span {
    const prefix = `${this.#prefix}part/${createHash('sha256').update(key).digest('hex')}/`;
    return { key: Buffer.from(prefix + sortable(first)), rangeEnd: withPrefix(prefix).rangeEnd };
  }

  /**
   * Appends the operations that write or delete one row. `wasLarge` says whether the row currently has parts. The value is
   * copied.
   */
  write(operations: Operation[], key: Key, value: Bytes | undefined, wasLarge: boolean): void {
    const row = this.row(key);
    const parts = isLarge(value) ? Math.ceil(value.length / PART_BYTES) : 0;
    if (value === undefined) operations.push({ delete: { key: row } });
    else operations.push({ put: { key: row, value: parts > 0 ? Uint8Array.of(IN_PARTS) : inline(value) } });
    if (parts === 0 && !wasLarge) return;
    const marker = { key: Buffer.from(`${this.#prefix}large/${key}`) };
    operations.push(parts > 0 ? { put: marker } : { delete: marker }, { delete: this.parts(key, parts) });
    for (let i = 0; value !== undefined && i < parts; i++) {
      const part = Buffer.from(value.subarray(i * PART_BYTES, (i + 1) * PART_BYTES));
      operations.push({ put: { key: this.parts(key, i).key, value: part } });
    }
  }
}

export function isLarge(value: Bytes | undefined): value is Bytes {
  return value !== undefined && value.length > PART_BYTES;
}

/** Returns a stored key without the prefix of `span`. */
export function keyIn(span: Span, stored: Bytes): Key {
  return Buffer.from(stored.buffer, stored.byteOffset, stored.length).toString('utf8', span.key.length);
}

/** A copy of the value in a row. Undefined if it is stored in parts. */
export function inlineValue(stored: Bytes): Bytes | undefined {
  if (stored[0] === INLINE) return new Uint8Array(stored.subarray(1));
  if (stored[0] === IN_PARTS) return undefined;
  throw new Fault('a row in etcd has a format that this version cannot read');
}

function inline(value: Bytes): Bytes {
  const stored = Buffer.allocUnsafe(value.length + 1);
  stored[0] = INLINE;
  stored.set(value, 1);
  return stored;
}

function sortable(index: number): string {
  return String(index).padStart(6, '0');
}
