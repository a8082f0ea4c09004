/**
 * Keeps one owner from filling the disk of an audit file that has no size limit. Nothing may be deleted there, so an owner that
 * has written its share gets no further entries until space is freed.
 */
import { stat, statfs } from 'node:fs/promises';
import { ownerOfLine, STRANGERS } from './line-owner.ts';

const REQUEST = /^[^,]*,"type":"request"/;
const MEASURE_MS = 1000;
/** Owners are counted only while the file is this large, compared with the free space. Until then no share can be used up. */
const COUNTED_FROM = 1 / 8;
/**
 * The fraction that an owner may take of what it has written and what is free. That of responses is larger, so that a request
 * which was admitted gets both of its entries.
 */
const FRACTIONS = {
  strangers: { request: 0.25, response: 0.4 },
  tenant: { request: 0.8, response: 0.9 },
} as const;
/** A tenant that has written less of the disk is not why it is full. The device then fails, and another node can take over. */
const TENANT_FRACTION_MIN = 0.1;

export class DiskShares {
  readonly path: string;
  readonly #written = new Map<string, number>();
  #fileBytes = 0;
  #diskBytes = 0;
  #freeBytes = Number.POSITIVE_INFINITY;
  #measuredAt = Number.NEGATIVE_INFINITY;

  constructor(path: string) {
    this.path = path;
  }

  /** Whether `admits` has to be asked. */
  get isScarce(): boolean {
    if (performance.now() - this.#measuredAt > MEASURE_MS) void this.measure();
    return this.#fileBytes > this.#freeBytes * COUNTED_FROM;
  }

  /** Charges the line to its owner, unless that has used up its share. */
  admits(line: string): boolean {
    const owner = ownerOfLine(line);
    const written = this.#written.get(owner) ?? 0;
    const fractions = owner === STRANGERS ? FRACTIONS.strangers : FRACTIONS.tenant;
    const fraction = REQUEST.test(line) ? fractions.request : fractions.response;
    const floor = owner === STRANGERS ? 0 : this.#diskBytes * TENANT_FRACTION_MIN;
    if (written > Math.max(floor, (written + this.#freeBytes) * fraction)) return false;
    this.#written.set(owner, written + Buffer.byteLength(line));
    return true;
  }

  /** Counts what was appended to the file since it was measured. */
  count(bytes: number): void {
    this.#fileBytes += bytes;
    this.#freeBytes -= bytes;
  }

  /** Never rejects. */
  async measure(): Promise<void> {
    this.#measuredAt = performance.now();
    const facts = await Promise.all([statfs(this.path), stat(this.path)]).catch(() => undefined);
    if (facts === undefined) return;
    const [{ blocks, bavail, bfree, bsize }, { size }] = facts;
    // The file was rotated or truncated.
    for (const [owner, written] of this.#written) if (written > 2 * size) this.#written.delete(owner);
    this.#fileBytes = size;
    this.#diskBytes = blocks * bsize;
    // Some file systems report no sizes. Root may use the reserved blocks.
    this.#freeBytes =
      blocks === 0 ? Number.POSITIVE_INFINITY : (process.geteuid?.() === 0 ? bfree : bavail) * bsize;
  }
}
