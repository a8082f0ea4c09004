/**
 * The object that a request acts on, such as the mount that it tunes, where its path alone does not say whether that is shared or
 * local.
 */

import { Refusal } from '../../base/refusal.ts';
import { isInSet } from '../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { MountEntry } from '../mounts/mount.ts';

export type Subject = {
  /**
   * The subject exists on this cluster only. A performance secondary then serves the request itself, and a primary refuses a
   * forwarded one.
   */
  readonly isLocal: boolean;
  /** The mounts that the request names. A secondary may name only those that are replicated to it. */
  readonly mounts: readonly MountEntry[];
};

export const LOCAL_SUBJECT: Subject = { isLocal: true, mounts: [] };
export const SHARED_SUBJECT: Subject = { isLocal: false, mounts: [] };

export function subjectOfMounts(...named: readonly (MountEntry | undefined)[]): Subject {
  const mounts = named.filter((mount) => mount !== undefined);
  return { isLocal: mounts.some(({ local }) => local), mounts };
}

/**
 * Returns Refusal 400 with `text` for a mount that this cluster lacks, with a hint if another cluster of a performance
 * replication set may have it.
 */
export async function unknownMount(tx: ReadTx, text: string): Promise<Refusal> {
  const hint = 'for a local mount of another cluster, send the request to that cluster';
  return new Refusal(400, (await isInSet(tx)) ? [text, hint] : text);
}
