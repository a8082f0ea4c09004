/**
 * What a demotion stores. A "row" is the cluster's stored role, and a `link` holds the addresses and credentials with which a
 * secondary connects to a primary.
 *
 * Invariant: a primary whose row says `demoting` never starts as a primary again.
 */
import { SECONDARIES_MAX } from '../../base/limits.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { certificatesIn } from '../link/enroll/certificates.ts';
import { deleteAll } from '../skeleton/rows.ts';
import { type KnownSecondary, listSecondaries, SECONDARIES_PREFIX } from './known-secondaries.ts';
import type { DrParts } from './parts.ts';
import { readRole } from './role-store.ts';
import { type Link, type PrimaryRow, PUBLIC_KEY_KEY, type SecondaryRow } from './rows.ts';
import { TEXT } from './texts.ts';
import { withRivals } from './witness/settings.ts';

/**
 * Options for a demotion that also starts following the primary at `link`, in the same commit. Without a `target` the cluster
 * must be fenced.
 */
export type FollowAfterDemotion = {
  readonly link: Link;
  /** The switchover target. Unless it confirms the last WAL entry, this cluster remains the primary. */
  readonly target?: KnownSecondary;
  /** Present when this cluster is to forward requests to the target: how long it keeps passing load balancer health checks. */
  readonly overlapMs?: number;
};

/** Deletes what only a primary stores, and returns the row that `tx` must store in place of `was`. */
export async function demoteIn(
  tx: Tx,
  was: PrimaryRow,
  onward: FollowAfterDemotion | undefined,
  now: number,
): Promise<SecondaryRow> {
  // A root key rotation may have renewed the certificates meanwhile.
  const stored = await readRole(tx);
  const last = stored.mode === 'primary' ? { ...was, ...certificatesIn(stored) } : was;
  const row = secondaryRow(last, await listSecondaries(tx), onward, now);
  if (onward !== undefined) tx.delete(PUBLIC_KEY_KEY);
  await deleteAll(tx, SECONDARIES_PREFIX);
  return row;
}

/** Before a role starts: completes a demotion that a crash, a seal or an election has interrupted. Returns whether there was one. */
export async function finishDemotion({ deps, store, log }: DrParts): Promise<boolean> {
  const was = store.row();
  if (was.mode !== 'primary' || was.demoting === undefined) return false;
  await deps.barrier.transact(async (tx) =>
    store.change(tx, 'demote', await demoteIn(tx, was, undefined, deps.env.clock.now())),
  );
  log.write('warn', TEXT.demotionFinished(deps.barrier.ledger.head().index));
  return true;
}

/**
 * Builds the stored role after the demotion. Without `onward` it keeps the primary's certificates and secondaries, for a later
 * promotion. `announceTo` is an earlier primary that must still be told of the next promotion.
 */
function secondaryRow(
  was: PrimaryRow,
  enrolled: readonly KnownSecondary[],
  onward: FollowAfterDemotion | undefined,
  now: number,
): SecondaryRow {
  const { setId, fence, copied, formerSecondaries = [] } = was;
  const promotable = enrolled.flatMap(({ proves, usedBy }) => (proves && usedBy ? [usedBy] : []));
  const autoFailover = was.autoFailover && withRivals(was.autoFailover, promotable);
  const announceTo = was.original ?? was.announceTo;
  if (onward === undefined) {
    const secondaries = [...enrolled, ...formerSecondaries].slice(0, SECONDARIES_MAX);
    const successor = { successor: fence?.epoch, successorPeer: fence?.successor };
    const formerPrimary = {
      ...certificatesIn(was),
      ...successor,
      copied,
      secondaries,
      ...(fence && { wasFenced: true as const }),
    };
    return { mode: 'secondary', setId, link: undefined, announceTo, formerPrimary, autoFailover };
  }
  const { link, overlapMs } = onward;
  return {
    mode: 'secondary',
    setId,
    link,
    autoFailover,
    announceTo: announceTo?.primaryClusterId === link.primaryClusterId ? undefined : announceTo,
    ...(overlapMs !== undefined && { handedOver: { to: link.primaryPin, time: now, overlapMs } }),
  };
}
