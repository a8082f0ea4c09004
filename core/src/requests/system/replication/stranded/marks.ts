/**
 * A mark records that one write of a stranded set, or its restriction, was applied. The data cannot show that: a secret that was put
 * back and then deleted looks like one that never came back. Marks are replicated, so they also apply after a failback.
 */

import { EMPTY, toHex, utf8 } from '../../../../base/bytes.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';

export const MARKS_PREFIX = 'local/core/mended/';

const DIGITS = 32;

/**
 * Returns the storage key of a mark. `name` begins with the UUID of a mount or with its storage prefix, so that a mark survives a
 * move.
 */
export function markKey({ env }: Core, setId: string, name: string): string {
  return `${MARKS_PREFIX}${setId}/${toHex(env.crypto.sha256(utf8(name))).slice(0, DIGITS)}`;
}

export async function hasMark(tx: ReadTx, key: string): Promise<boolean> {
  return (await tx.get(key)) !== undefined;
}

export function putMark(tx: Tx, key: string): void {
  tx.put(key, EMPTY);
}
