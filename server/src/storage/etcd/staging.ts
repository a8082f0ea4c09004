/**
 * Commits that are too large for one transaction. The writer stores their operations in pieces, then sets the `staged` key:
 * that is the commit point. From then on anyone may apply the pieces, in any order, because no key is written twice. Until
 * all are applied, readers see the revision of the commit point.
 */

import { decode } from '@holdfast/api/protobuf';
import { encode } from '../../libraries/protobuf.ts';
import { hasRevision, METHODS, type Operation, revisionOf } from './api.ts';
import type { CallOptions } from './call.ts';
import type { EtcdClient } from './client.ts';
import type { Layout } from './layout.ts';

/** The size limits of one transaction: etcd's `--max-request-bytes` and `--max-txn-ops`. */
export type RequestLimits = { readonly bytesMax: number; readonly operationsMax: number };

export const DEFAULT_LIMITS: RequestLimits = { bytesMax: 1536 * 1024, operationsMax: 128 };

/** Reserved for the comparison, the writer row and etcd's own header. */
const RESERVED_BYTES = 64 * 1024;
const RESERVED_OPERATIONS = 2;
/** Tags and lengths around one operation. */
const OPERATION_BYTES = 20;
/** etcd applies one transaction at a time, and a renewal of the leader lease may be waiting behind it. */
const PIECE_OPERATIONS_MAX = 16_000;

export function sizeOf({ put, delete: deleted }: Operation): number {
  const key = (put ?? deleted)?.key?.length ?? 0;
  return OPERATION_BYTES + key + ((put?.value ?? deleted?.rangeEnd)?.length ?? 0);
}

/** Splits operations into one or more pieces, each of which fits into a transaction. */
export function intoPieces(operations: readonly Operation[], limits: RequestLimits): readonly Operation[][] {
  const group = groupSize(limits);
  const operationsMax = Math.min(PIECE_OPERATIONS_MAX, group * (group - RESERVED_OPERATIONS));
  let piece: Operation[] = [];
  let bytes = 0;
  const pieces = [piece];
  for (const operation of operations) {
    const size = sizeOf(operation);
    if (piece.length >= operationsMax || (bytes > 0 && bytes + size > limits.bytesMax - RESERVED_BYTES)) {
      piece = [];
      bytes = 0;
      pieces.push(piece);
    }
    piece.push(operation);
    bytes += size;
  }
  return pieces;
}

/**
 * Nests a piece's operations in groups if there are too many for a flat list. A nested transaction may have as many operations as
 * its parent has left, so groups hold more than a flat list.
 */
export function grouped(piece: readonly Operation[], limits: RequestLimits): readonly Operation[] {
  if (piece.length + RESERVED_OPERATIONS <= limits.operationsMax) return piece;
  const size = groupSize(limits);
  return Array.from({ length: Math.ceil(piece.length / size) }, (_, i) => ({
    txn: { success: piece.slice(i * size, (i + 1) * size) },
  }));
}

export function encodePiece(piece: readonly Operation[], limits: RequestLimits): Buffer {
  return encode(METHODS.txn.request, { success: grouped(piece, limits) });
}

/** Applies the staged commit, if there is one. Returns a revision that includes all of it. */
export async function applyStaged(client: EtcdClient, layout: Layout, options: CallOptions): Promise<number> {
  const repeated = { ...options, repeatable: true };
  for (;;) {
    const reads = [{ range: { key: layout.staged } }, { range: { ...layout.pieces, limit: 1 } }];
    const found = await client.txn({ success: reads }, repeated);
    const [staged, piece] = found.responses.map(({ range }) => range?.kvs[0]);
    if (staged === undefined) return revisionOf(found);
    const compare = [hasRevision(layout.staged, staged.modRevision)];
    const success: Operation[] = [{ delete: { key: piece?.key ?? layout.staged } }];
    if (piece !== undefined) {
      compare.push(hasRevision(piece.key, piece.modRevision));
      success.push(...decode(METHODS.txn.request, Buffer.from(piece.value)).success);
    }
    await client.txn({ compare, success }, repeated);
  }
}

function groupSize(limits: RequestLimits): number {
  return Math.floor(limits.operationsMax / 2);
}
