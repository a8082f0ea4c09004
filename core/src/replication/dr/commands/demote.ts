/**
 * The `demote` command turns a primary into a secondary. Writes stop, connected secondaries get the remaining WAL entries, and
 * then the role changes (R11). A "row" is the cluster's stored role.
 */
import { assert } from '../../../base/assert.ts';
import type { Env } from '../../../base/env.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { Refusal, sealedRefusal } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { isSameEnrolment } from '../../link/enroll/registry.ts';
import { accepted } from '../../skeleton/commands.ts';
import { WARNING } from '../../skeleton/texts.ts';
import { demoteIn, type FollowAfterDemotion } from '../demotion.ts';
import type { Dr } from '../dr.ts';
import { findSecondary, type KnownSecondary, listSecondaries } from '../known-secondaries.ts';
import type { RoleChangePlan } from '../plan.ts';
import type { DrPrimaryRole } from '../primary/primary-role.ts';
import { mustAllow } from '../role.ts';
import type { PrimaryRow } from '../rows.ts';
import { TEXT } from '../texts.ts';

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
      undo: () => cancel(dr, primary),
      commit: (setRole) =>
        barrier.transact(async (tx) => {
          assert(barrier.ledger.frozen(), 'a primary stops its commits before it is demoted');
          setRole(tx, await demoteIn(tx, was, onward, env.clock.now()));
        }),
    };
    const demotion = () => change(plan);
    // A switchover has already waited for running requests, and forwards the new ones that it holds.
    const drain = onward === undefined ? dr.deps.drain : undefined;
    const isDue = mayBeReplaced(env, primary, drain ? await barrier.read(listSecondaries) : []);
    await dr.witness.whileDisarmed('the primary is being demoted', async () => {
      // An operator who has seen writes stop may promote a secondary, so no restart may undo that. A switchover differs: its
      // target waits for the commit, and until then this cluster is the only one that can serve.
      if (onward === undefined && was.fence === undefined) await markDemoting(dr, env.clock.now());
      try {
        await (drain?.(demotion, { refusal: { as: 'dr-secondary', isDue } }) ?? demotion());
      } catch (error) {
        await cancel(dr, primary);
        throw error;
      }
    });
    const { index, hash } = barrier.ledger.head();
    const late = behind.length > 0 && { behind: behind.join(',') };
    dr.log.write('info', 'this cluster was demoted to a secondary', { index, hash, ...late });
    return accepted(WARNING.demote, behind.length === 0 ? undefined : TEXT.demotedBehind(index, behind));
  });
}

/** Lets a primary write again after a demotion that has failed, but only once its row is no longer marked. */
async function cancel(dr: Dr, primary: DrPrimaryRole): Promise<void> {
  const row = dr.state.row();
  // A node that is being sealed keeps the mark, and the next start completes the demotion.
  if (row.mode !== 'primary' || dr.state.signal().aborted) return;
  if (row.demoting !== undefined)
    await markDemoting(dr, undefined).catch(() => dr.log.write('error', TEXT.demotionUnfinished));
  await primary.resume();
}

function markDemoting(dr: Dr, demoting: number | undefined): Promise<void> {
  return dr.store.amend('primary', (row) => ({ ...row, demoting }));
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
