/**
 * An operator has mended this path of this set. The data cannot tell: a secret that was put back and then deleted looks like
 * one that never came. The marks are replicated, so they count after a failback too.
 */

import { EMPTY, toHex, utf8 } from '../../../../base/bytes.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';

export const MARKS_PREFIX = 'local/core/mended/';

const DIGITS = 32;

/** `name` begins with the uuid of a mount or with its storage, so that a mark outlasts a move. */
export function markKey({ env }: Core, setId: string, name: string): string {
  return `${MARKS_PREFIX}${setId}/${toHex(env.crypto.sha256(utf8(name))).slice(0, DIGITS)}`;
}

export async function hasMark(tx: ReadTx, key: string): Promise<boolean> {
  return (await tx.get(key)) !== undefined;
}

export function putMark(tx: Tx, key: string): void {
  tx.put(key, EMPTY);
}
