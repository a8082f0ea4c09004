/** What a request is about, where its path alone does not say whether that is shared or local: the mount that it tunes, say. */

import { Refusal } from '../../base/refusal.ts';
import { isInSet } from '../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { MountEntry } from '../mounts/mount.ts';

export type Subject = {
  /** It exists on this cluster only. A performance secondary then serves the request, and a primary refuses it from one. */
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

/** Refusal 400 with `text` for a mount that this cluster lacks. In a performance replication set another may have it. */
export async function unknownMount(tx: ReadTx, text: string): Promise<Refusal> {
  const hint = 'for a local mount of another cluster, send the request to that cluster';
  return new Refusal(400, (await isInSet(tx)) ? [text, hint] : text);
}
