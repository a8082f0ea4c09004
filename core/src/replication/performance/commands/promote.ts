/**
 * The `promote` command, the only way from performance secondary to primary. One commit starts a new epoch and adds a key to the
 * keyring of the shared data. If writes may be lost, it also records that changes of paths filters may be among them (`openGap`).
 */

import { paceOf } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { holdNewMounts } from '../../../model/mounts/hidden.ts';
import { ALL_MOUNTS, heldMounts, sameMounts } from '../../../model/mounts/mount-set.ts';
import { accepted } from '../../skeleton/commands.ts';
import { REPLICATION_TEXT, WARNING } from '../../skeleton/texts.ts';
import {
  followedEpoch,
  loadNewerPrimary,
  promotedText,
  storeNewerPrimary,
} from '../fencing/newer-primary.ts';
import { loadPromotion, lossText, storePromotion } from '../fencing/promotion.ts';
import { mayLackFilter, openGap } from '../filters/gap.ts';
import type { PerformanceRoleMachine } from '../role-machine.ts';
import { currentEpoch, loadEpochs, loadProgress, openEpoch, storeProgress, storeRole } from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { primaryRow } from './primary.ts';
import { requireSecondary } from './secondary.ts';

export type PromoteOptions = { readonly primaryClusterAddr: string; readonly force: boolean };

/**
 * Promotes this secondary. Without `force` it refuses if a newer primary is known, if a sync has left the data incomplete
 * (`partial`), or if a paths filter has withheld mounts. `siblings` are the IDs of the other secondaries, and `formerly` is the
 * address at which the promotion is announced to the former primary.
 */
export function promote(
  roles: PerformanceRoleMachine,
  { primaryClusterAddr, force }: PromoteOptions,
): Promise<Response> {
  const { env, barrier } = roles.deps;
  return roles.command('promote', async (change) => {
    const secondary = requireSecondary(roles);
    const { former, forgotten, formerly, isCopy } = secondary.row;
    // A former primary keeps its certificates, so that a cluster that replaced it still reaches it and is fenced.
    const row = {
      ...(await primaryRow(roles.deps, secondary.row, primaryClusterAddr)),
      ...(former && { rotation: undefined, ...former }),
    };
    await secondary.applier.finishApplying();
    await change('promoted to performance primary', async (tx) => {
      const progress = await loadProgress(tx);
      const { partial, position, staging } = progress;
      const newer = await loadNewerPrimary(tx);
      if (newer !== undefined && !force)
        throw badRequest(PERFORMANCE_TEXT.promoteReplaced(promotedText(newer)));
      if (partial && !force) throw new Refusal(503, REPLICATION_TEXT.catchingUp);
      await holdNewMounts(tx, paceOf(env));
      if (!force && !sameMounts(await heldMounts(tx), ALL_MOUNTS))
        throw badRequest(PERFORMANCE_TEXT.promoteFiltered);
      await barrier.writeSet(tx);
      const epochs = await loadEpochs(tx);
      const { epoch, index, hash } = position ?? barrier.ledger.head();
      const above = Math.max(
        (newer?.epoch ?? (await followedEpoch(tx))).counter,
        staging?.epoch.counter ?? 0,
      );
      const loss = secondary.loss();
      const facts = { memberId: row.memberId, from: { epoch, index, hash } };
      const isLossless = loss.kind === 'nothing' && !force;
      openEpoch(tx, env, epochs, isLossless ? { ...facts, isLossless } : facts, above);
      if (loss.kind !== 'nothing') {
        const link = secondary.follower?.link ?? forgotten;
        await openGap(tx, row.memberId, {
          cause: 'promotion',
          known: [...(progress.siblings ?? []), ...(link ? [link.secondaryId] : [])],
          // `witnesses` are the clusters whose report of their own paths filter can be trusted; undefined means all. The former
          // primary acknowledged a filter change only once its secondary or this cluster had it. That does not hold for a primary
          // that this cluster never followed.
          witnesses:
            staging !== undefined || mayLackFilter(roles.deps, progress)
              ? []
              : loss.kind === 'epoch'
                ? [loss.newer.memberId]
                : undefined,
        });
      }
      storeProgress(tx, undefined);
      storeNewerPrimary(tx, undefined);
      storePromotion(tx, {
        time: Math.floor(env.clock.now()),
        epoch: (await currentEpoch(tx)).counter,
        isForced: force,
        loss,
        formerMemberId: (newer ?? epochs.at(-1))?.memberId ?? '',
        hasRejoined: false,
      });
      storeRole(tx, { ...row, formerly: secondary.follower?.link ?? forgotten ?? formerly });
    });
    env.log.named('replication').write('info', 'this cluster was promoted to performance primary');
    const promotion = await barrier.read(loadPromotion);
    return accepted(
      WARNING.promote,
      promotion && lossText(promotion.loss),
      promotion?.loss.kind === 'nothing' ? undefined : PERFORMANCE_TEXT.filtersMayBeLost,
      isCopy && PERFORMANCE_TEXT.copyPausesLinks,
    );
  });
}
