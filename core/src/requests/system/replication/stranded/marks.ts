/**
 * A mark records that one write of a stranded set, or its restriction, was applied. The data cannot show that: a secret that was put
 * back and then deleted looks like one that never came back. Marks are replicated, so they also apply after a failback.
 */

import { type Bytes, EMPTY, toHex, utf8 } from '../../../../base/bytes.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { type StrandedSet, strandedKindOf } from '../../../../replication/skeleton/stranded/set.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';

export const MARKS_PREFIX = 'local/core/mended/';

/** The sets whose restrictions were applied. Unlike a review, these survive a restore, which decides for itself what stays revoked. */
export const NARROWED = {
  dr: `${MARKS_PREFIX}narrowed/`,
  performance: 'shared/core/mended/narrowed/',
} as const;
/** A restore has undone them on request. */
export const REVIVED: Bytes = utf8('revived');

const DIGITS = 32;

/**
 * Returns the storage key of a mark. `name` begins with the UUID of a mount or with its storage prefix, so that a mark survives a
 * move.
 */
export function markKey(
  { env }: Core,
  { set, upTo }: Pick<LocatedStrandedSet, 'set' | 'upTo'>,
  name: string,
): string {
  // A part of a set has marks of its own, which must not hide a later write of the same item.
  const hashed = upTo === undefined ? name : `${name} up to ${upTo}`;
  return `${MARKS_PREFIX}${set.id}/${toHex(env.crypto.sha256(utf8(hashed))).slice(0, DIGITS)}`;
}

/** Returns the folder with a mark for each login that a set has ended, named by its token's storage id. */
export function loginsFolder(set: StrandedSet): string {
  return `${MARKS_PREFIX}${set.id}/login/`;
}

/** Returns the key that records that the restrictions of a set were applied. Its value is `REVIVED` or empty. */
export function narrowedKey(set: StrandedSet): string {
  return `${NARROWED[strandedKindOf(set)]}${set.id}/${set.from}`;
}

export async function hasMark(tx: ReadTx, key: string): Promise<boolean> {
  return (await tx.get(key)) !== undefined;
}

export function putMark(tx: Tx, key: string): void {
  tx.put(key, EMPTY);
}
