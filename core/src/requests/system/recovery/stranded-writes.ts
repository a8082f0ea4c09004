/**
 * Reads stranded writes for a recovery, so that it honors revocations that a failover or a restore lost. Writes from before the
 * snapshot count too, because the snapshot may also lack them.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import { isPurgeStep } from '../../../model/mounts/deletions.ts';
import { ownStrandedRows, walEntriesFrom } from '../../../replication/skeleton/stranded/rows.ts';
import type { StrandedSet } from '../../../replication/skeleton/stranded/set.ts';
import { listStranded } from '../../../replication/skeleton/stranded/set.ts';
import type { Core } from '../../kernel/core.ts';
import { beforeCopy, lostChanges } from '../replication/stranded/lost-changes.ts';

/** Receives the plaintext of a write, or undefined for a deletion. */
export type WriteConsumer = (value: Bytes | undefined, index: number) => void;

const HOLDER_UNREACHABLE =
  'the former primary keeps stranded writes, which may hold revocations, and is not connected: reconnect it, or give it up with "holdfast write sys/replication/dr/primary/revoke-secondary id=ID"';
const DROP =
  'It may hold revocations: try again, or give it up with "holdfast operator dr stranded -drop -force ID" (with -dr-token on a DR secondary)';

/**
 * Yields the storage keys of the writes after the WAL entry `index` that this cluster's restores have undone. The background
 * deletion of a disabled mount's data (a purge) does not count.
 */
export async function* undoneKeys({ barrier }: Core, index: number): AsyncGenerator<string> {
  for (const set of await barrier.read(listStranded)) {
    if (set.cause !== 'restore') continue;
    for await (const { ops } of walEntriesFrom(ownStrandedRows(barrier), set, index + 1))
      if (!isPurgeStep(ops)) yield* ops.map(({ key }) => key);
  }
}

/**
 * Passes each stranded write to the consumer that `consumerFor` returns for its key. Returns false if there may be more than any
 * cluster has reported. Throws Refusal 503 if a known stranded set cannot be read.
 */
export async function readStranded(
  core: Core,
  consumerFor: (key: string) => WriteConsumer | undefined,
  isWanted: (set: StrandedSet) => boolean = () => true,
): Promise<boolean> {
  const { sets, awaitsFormerPrimary, lacksReportedSet } = await core.replication.surveyStranded();
  if (lacksReportedSet) throw new Refusal(503, HOLDER_UNREACHABLE);
  for (const stranded of sets) {
    if (!isWanted(stranded.set)) continue;
    // What was revoked on a copy is not revoked on its original.
    const isOwn = stranded.set.cause === 'restore' && stranded.keeper === '';
    let isPurge = false;
    await lostChanges(core, isOwn ? stranded : beforeCopy(stranded), {
      sees({ ops }) {
        isPurge = isPurgeStep(ops);
      },
      wants({ value, record }, stored) {
        const take = record && isPurge ? undefined : consumerFor(stored.key);
        const plaintext = take && value();
        if (take && stored.value && !plaintext) throw new Fault('the keys of this cluster do not open it');
        take?.(plaintext, record?.index ?? 0);
        return false;
      },
    }).catch((error: unknown) => {
      throw error instanceof Refusal && error.status === 503
        ? new Refusal(503, `${error.message}. ${DROP}`)
        : error;
    });
  }
  return !awaitsFormerPrimary && sets.every(({ set }) => set.complete || set.cause === 'damage');
}
