/** A set of shared mounts, by UUID, which may include those that do not exist yet. */

import { partitionPoint } from '../../base/binary-search.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

/** `uuids` is sorted and has no duplicates, so equal sets are equal documents. */
export type MountSet = { readonly kind: 'only' | 'except'; readonly uuids: readonly string[] };

export const ALL_MOUNTS: MountSet = { kind: 'except', uuids: [] };

/**
 * The storage key of the "held" mounts: the shared mounts whose data this cluster has in full. Without the entry it has all. A
 * paths filter of performance replication narrows the set.
 */
export const HELD_MOUNTS_KEY = 'local/core/held-mounts';

export function mountSet(kind: MountSet['kind'], uuids: Iterable<string>): MountSet {
  return { kind, uuids: [...new Set(uuids)].sort() };
}

/** Returns a membership test. Reuse it when there are many UUIDs to test. */
export function membership({ kind, uuids }: MountSet): (uuid: string) => boolean {
  const listed = new Set(uuids);
  return (uuid) => listed.has(uuid) === (kind === 'only');
}

export function includesMount({ kind, uuids }: MountSet, uuid: string): boolean {
  return (uuids[partitionPoint(uuids, (one) => one < uuid)] === uuid) === (kind === 'only');
}

export function complement({ kind, uuids }: MountSet): MountSet {
  return { kind: kind === 'only' ? 'except' : 'only', uuids };
}

export function intersection(a: MountSet, b: MountSet): MountSet {
  if (a.kind === 'only') return mountSet('only', a.uuids.filter(membership(b)));
  return b.kind === 'only' ? intersection(b, a) : mountSet('except', [...a.uuids, ...b.uuids]);
}

export function union(a: MountSet, b: MountSet): MountSet {
  return complement(intersection(complement(a), complement(b)));
}

export function difference(a: MountSet, b: MountSet): MountSet {
  return intersection(a, complement(b));
}

export function withMount(set: MountSet, uuid: string): MountSet {
  return union(set, mountSet('only', [uuid]));
}

export function withoutMount(set: MountSet, uuid: string): MountSet {
  return difference(set, mountSet('only', [uuid]));
}

export function sameMounts(a: MountSet, b: MountSet): boolean {
  return (
    a === b ||
    (a.kind === b.kind && a.uuids.length === b.uuids.length && a.uuids.every((id, at) => id === b.uuids[at]))
  );
}

export async function heldMounts(tx: ReadTx): Promise<MountSet> {
  return (await getFrozenJson<MountSet>(tx, HELD_MOUNTS_KEY)) ?? ALL_MOUNTS;
}

export function storeHeldMounts(tx: Tx, held: MountSet): void {
  if (sameMounts(held, ALL_MOUNTS)) tx.delete(HELD_MOUNTS_KEY);
  else putJson(tx, HELD_MOUNTS_KEY, held);
}
