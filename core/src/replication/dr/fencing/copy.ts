/**
 * A copy is a cluster that was restored on a new server from a primary's snapshot. Its original may return, or may be serving
 * behind a network partition, and both are in the same epoch. So a copy first checks whether the original runs, then opens an
 * epoch of its own before it acknowledges anything. Once it replaces the original (../copy-state.ts), it announces that epoch as
 * a promoted cluster does.
 */
import type { KnownSecondary } from '../known-secondaries.ts';
import type { DrParts } from '../parts.ts';
import { helloOf } from '../protocol/greeting.ts';
import type { Hello } from '../protocol/handshake.ts';
import { withLineageProof } from '../protocol/lineage-proof.ts';
import { COPY_ID, linkToOriginal, primaryAt } from './ask-original.ts';
import { fencedRefusal, fenceOf } from './fence.ts';
import type { Threat } from './threat.ts';

/**
 * Returns the registry row under which a primary admits a copy. The copy may only report an epoch, and must prove that it has the
 * cluster's keys.
 */
export function rowOfCopy(pin: string, hello: Hello): KnownSecondary {
  return { id: COPY_ID, pin, created: 0, expires: 0, usedBy: hello.clusterId, proves: true };
}

/**
 * Returns the reason to fence (the threat) that any response of the original gives a copy that has not yet opened an epoch.
 * Undefined for any other cluster.
 */
export function threatOfOriginal({ deps, store }: DrParts): Threat | undefined {
  const row = store.row();
  return row.mode === 'primary' && row.copyOf !== undefined
    ? { kind: 'original', epoch: deps.barrier.ledger.epochs().at(-1) }
    : undefined;
}

/** Stores the fence if the original responds, because a copy must not serve beside it. Runs before the role starts. */
export async function fenceIfOriginalRuns({ deps, log, self, state, store }: DrParts): Promise<void> {
  const { env, barrier } = deps;
  const row = store.row();
  if (row.mode !== 'primary' || row.copyOf === undefined || row.fence !== undefined) return;
  const original = row.copyOf;
  const link = linkToOriginal(env.crypto, row, original);
  const hello = helloOf(env, self.identity(row.setId), link.secondaryId, 'announce', barrier.ledger);
  log.write('info', 'checking whether the source cluster of the snapshot is still active', {
    addresses: original.clusterAddresses.join(','),
  });
  const address = await primaryAt(deps, link, state.signal(), withLineageProof(barrier, hello));
  // If the node is being sealed, the next unseal asks again.
  if (state.signal().aborted || address === undefined) return;
  const threat: Threat = { kind: 'original', epoch: barrier.ledger.epochs().at(-1) };
  const fence = fenceOf(threat, original, env.clock.now());
  await barrier.ledger.freeze(fencedRefusal(fence));
  await store.amend('primary', (stored) => ({ ...stored, copyOf: undefined, fence }));
  log.write('error', 'the primary that the snapshot was taken from still runs; this copy is fenced', {
    primary: original.apiAddress,
  });
}

/**
 * A copy that was not fenced is a new writer, so it opens an epoch as a promotion does. Its announcement fences the original if it
 * returns. The role row changes in the same WAL entry, so a crash leaves a copy that asks again.
 */
export async function openEpochOfCopy({ copyState, deps, log, self, store }: DrParts): Promise<void> {
  const { env, barrier } = deps;
  const row = store.row();
  if (row.mode !== 'primary' || row.copyOf === undefined || row.fence !== undefined) return;
  const original = linkToOriginal(env.crypto, row, row.copyOf);
  const { epoch } = await barrier.openEpoch(
    self.identity(row.setId).clusterId,
    (tx) =>
      store.amendIn(tx, 'primary', (stored) => stored.copyOf && { ...stored, copyOf: undefined, original }),
    0,
    false,
    copyState.branch('copy'),
  );
  log.write('warn', 'no other primary answers: this cluster, restored from a snapshot, begins a new epoch', {
    epoch: epoch.counter,
    original: original.primaryApiAddress,
  });
}
