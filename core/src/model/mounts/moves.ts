/**
 * The latest remounts (moves) of each mount on this cluster. Put-back needs them to tell where a mount was when the former
 * primary's history diverged: the mount table has only the present location, and a stranded set has only what the former primary
 * changed.
 */

import { toHex, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { locationOf, type MountLocation } from './location.ts';
import { type MountEntry, uuidStem } from './mount.ts';

/** The head of the WAL, with the counters of the DR epoch and of the performance replication epoch. */
export type MovePosition = {
  readonly index: number;
  readonly epoch: number;
  readonly performanceEpoch: number;
};

export type Move = MovePosition & {
  /** Absent in the oldest row, once earlier moves have been dropped. */
  readonly from?: MountLocation | undefined;
  readonly to: MountLocation;
};

/** Stored beside the other markers that put-back reads. */
const MOVES = 'local/core/mended/moved/';
const MOVES_MAX = 32;
const DIGEST_BYTES = 16;

/** The moves of a mount, oldest first. They include those of the mounts that it was recovered from. */
export async function movesOf(tx: ReadTx, env: Env, uuid: string): Promise<readonly Move[]> {
  return (await getJson<readonly Move[]>(inNamespace(tx, undefined), keyOf(env, uuid))) ?? [];
}

/** Records that a mount was moved from `from` to its location in `moved`. */
export async function recordMove(
  tx: Tx,
  env: Env,
  position: MovePosition,
  from: MountLocation,
  moved: MountEntry,
): Promise<void> {
  const all = [
    ...(await movesOf(tx, env, moved.uuid)),
    { ...position, from: locationOf(from), to: locationOf(moved) },
  ];
  const kept = all
    .slice(-MOVES_MAX)
    .map((move, at) => (at === 0 && all.length > MOVES_MAX ? { ...move, from: undefined } : move));
  putJson(inNamespace(tx, undefined), keyOf(env, moved.uuid), kept);
}

function keyOf({ crypto }: Env, uuid: string): string {
  return MOVES + toHex(crypto.sha256(utf8(uuidStem(uuid))).subarray(0, DIGEST_BYTES));
}
