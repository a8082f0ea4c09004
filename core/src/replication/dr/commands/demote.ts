/**
 * The `demote` command turns a primary into a secondary. Writes stop, connected secondaries get the remaining WAL entries, and
 * then the role changes (R11). A "row" is the cluster's stored role, and a `link` holds the addresses and credentials with which
 * a secondary connects to a primary.
 */
import { assert } from '../../../base/assert.ts';
import type { Env } from '../../../base/env.ts';
import { HEARTBEAT_MS, SECONDARIES_MAX } from '../../../base/limits.ts';
import { Refusal, sealedRefusal } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { certificatesIn } from '../../link/enroll/certificates.ts';
import { isSameEnrolment } from '../../link/enroll/registry.ts';
import { accepted } from '../../skeleton/commands.ts';
import { deleteAll } from '../../skeleton/rows.ts';
import { WARNING } from '../../skeleton/texts.ts';
import type { Dr } from '../dr.ts';
import {
  findSecondary,
  type KnownSecondary,
  listSecondaries,
  SECONDARIES_PREFIX,
} from '../known-secondaries.ts';
import type { RoleChangePlan } from '../plan.ts';
import type { DrPrimaryRole } from '../primary/primary-role.ts';
import { mustAllow } from '../role.ts';
import { readRole } from '../role-store.ts';
import { type Link, type PrimaryRow, PUBLIC_KEY_KEY, type SecondaryRow } from '../rows.ts';
import { TEXT } from '../texts.ts';
import { withRivals } from '../witness/settings.ts';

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

/** Silence after which a secondary counts as unreachable. A network partition leaves the connection open for longer. */
const SILENCE_MS_MAX = 3 * HEARTBEAT_MS;

/** Demotes this primary. Without `onward` it becomes a secondary that has no primary yet. */
export function demote(dr: Dr, onward?: FollowAfterDemotion): Promise<Response> {
  const { barrier, env } = dr.deps;
  return dr.roles.command(async (change) => {
    mustAllow(dr.state.role(), 'demote');
    let was = rowOfPrimary(dr);
    const primary = dr.roles.primary();
    if (primary === undefined) throw sealedRefusal();
    await checkFollowTarget(dr, onward);
    if (onward?.target) dr.witness.checkSuccessor(onward.target);
    let behind: readonly string[] = [];
    const plan: RoleChangePlan = {
      transition: 'demote',
      reason: 'demoted',
      stopsAfterCommit: true,
      async prepare() {
        await primary.freeze();
        // It may have been fenced while it waited for calls to external systems.
        was = rowOfPrimary(dr);
        // No secondary follows a fenced cluster. Its last writes become a stranded set when it rejoins.
        if (was.fence === undefined) behind = await primary.drain();
        if (onward?.target && behind.includes(onward.target.id)) throw new Refusal(503, TEXT.targetBehind);
        await checkFollowTarget(dr, onward);
      },
      undo: () => primary.resume(),
      commit: (setRole) =>
        barrier.transact(async (tx) => {
          assert(barrier.ledger.frozen(), 'a primary stops its commits before it is demoted');
          // A root key rotation may have renewed the certificates meanwhile.
          const stored = await readRole(tx);
          const last = stored.mode === 'primary' ? { ...was, ...certificatesIn(stored) } : was;
          setRole(tx, secondaryRow(last, await listSecondaries(tx), onward, env.clock.now()));
          if (onward !== undefined) tx.delete(PUBLIC_KEY_KEY);
          await deleteAll(tx, SECONDARIES_PREFIX);
        }),
    };
    const demotion = () => change(plan);
    // A switchover has already waited for running requests, and forwards the new ones that it holds.
    const drain = onward === undefined ? dr.deps.drain : undefined;
    const isDue = mayBeReplaced(env, primary, drain ? await barrier.read(listSecondaries) : []);
    await dr.witness.whileDisarmed(
      'the primary is being demoted',
      () => drain?.(demotion, { refusal: { as: 'dr-secondary', isDue } }) ?? demotion(),
    );
    const { index, hash } = barrier.ledger.head();
    const late = behind.length > 0 && { behind: behind.join(',') };
    dr.log.write('info', 'this cluster was demoted to a secondary', { index, hash, ...late });
    return accepted(WARNING.demote, behind.length === 0 ? undefined : TEXT.demotedBehind(index, behind));
  });
}

function rowOfPrimary(dr: Dr): PrimaryRow {
  const row = dr.state.row();
  assert(row.mode === 'primary', 'only a primary is demoted');
  return row;
}

/**
 * Returns a function that checks whether a secondary may have been promoted already. The operator may be demoting this cluster
 * for that very reason. It is ruled out only while every activated secondary is still connected.
 */
function mayBeReplaced(
  { clock }: Env,
  primary: DrPrimaryRole,
  enrolled: readonly KnownSecondary[],
): () => boolean {
  const activated = enrolled.filter(({ usedBy }) => usedBy !== undefined);
  return () => {
    const following = primary
      .sessions()
      .filter((one) => one.connected && clock.monotonic() - one.lastHeardMonotonic < SILENCE_MS_MAX)
      .map(({ id }) => id);
    return following.length === 0 || activated.some(({ id }) => !following.includes(id));
  };
}

/** Refuses if another command or a fence has changed the role or the target since the request. */
async function checkFollowTarget(dr: Dr, onward: FollowAfterDemotion | undefined): Promise<void> {
  if (onward === undefined) return;
  const { target } = onward;
  const known = target && (await dr.deps.barrier.read((tx) => findSecondary(tx, target.id)));
  if (dr.state.role() !== (target ? 'primary' : 'fenced') || !isSameEnrolment(known, target))
    throw new Refusal(400, 'the role of the primary or its secondaries have changed meanwhile');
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
