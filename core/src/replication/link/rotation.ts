/**
 * Distinguishes credentials and peers from before a root key rotation from those after it. The lineage key, with which the
 * clusters of a replication set authenticate each other, never changes, so any holder of an old root key has it too. A key proof
 * is a MAC under a later root key, and shows that its sender has that key.
 */

import { type Bytes, concat, equalConstantTime, utf8 } from '../../base/bytes.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import { appended, bytes, list } from './frames/fields.ts';

type Keys = Pick<BarrierControl, 'rootKeyInfo' | 'rootMac'>;

export const KEY_PROOFS_MAX = 64;
const LABEL = utf8('holdfast key proof v1\n');

export const KEY_PROOFS = appended(list(KEY_PROOFS_MAX, bytes), [], (proofs) => proofs.length === 0);

/** The IDs of the root keys that came from a rotation, newest first. */
export function rotationsOf(barrier: Keys): readonly string[] {
  const { id, retired } = barrier.rootKeyInfo();
  return [id, ...retired].slice(0, -1);
}

/**
 * The ID of the current root key. Undefined if it was never rotated, as in credentials that were stored before the first
 * rotation.
 */
export function rotationOf(barrier: Keys): string | undefined {
  return rotationsOf(barrier)[0];
}

/**
 * Returns one key proof for each recent root key, because the receiver may have missed rotations. Undefined before the first
 * rotation.
 */
export function keyProofsOf(
  barrier: Keys,
  statement: Bytes,
  max = KEY_PROOFS_MAX,
): readonly Bytes[] | undefined {
  const ids = rotationsOf(barrier).slice(0, max);
  return ids.length === 0
    ? undefined
    : ids.flatMap((id) => barrier.rootMac(concat(LABEL, statement), id) ?? []);
}

/** Whether the author of `statement` has the root key of `rotation`. */
export function provesKey(
  barrier: Keys,
  rotation: string | undefined,
  statement: Bytes,
  proofs: readonly Bytes[] = [],
): boolean {
  if (rotation === undefined) return true;
  const expected = barrier.rootMac(concat(LABEL, statement), rotation);
  return expected !== undefined && proofs.some((proof) => equalConstantTime(expected, proof));
}
