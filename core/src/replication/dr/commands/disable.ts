/**
 * The `disable` command, on a primary or a secondary: this cluster leaves its replication set and keeps its data. A secondary or
 * a fenced primary becomes writable this way, so it opens a new epoch, and is a copy (../copy-state.ts). A warm standby first
 * checks that its source, the Vault or OpenBao cluster, has stopped, and gives leases a grace period.
 */

import type { Response } from '../../../model/logical/request.ts';
import { beginGrace } from '../../../model/tokens/grace.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { accepted } from '../../skeleton/commands.ts';
import { deleteAll } from '../../skeleton/rows.ts';
import { WARNING } from '../../skeleton/texts.ts';
import { COPY_TEXT, noteOfCopy } from '../copy-state.ts';
import type { Dr } from '../dr.ts';
import { refusalDetailOf } from '../facts/detail.ts';
import { clusterLabel, type ServingCluster, servingClusterOf, servingFacts } from '../facts/serving.ts';
import { SECONDARIES_PREFIX } from '../known-secondaries.ts';
import type { RoleChangePlan } from '../plan.ts';
import { COPY_NOTE } from '../restores.ts';
import { mustAllow } from '../role.ts';
import { CONTACT_KEY, DISABLED, OPERATION_TOKEN_KEY, PROMOTION_KEY, PUBLIC_KEY_KEY } from '../rows.ts';
import { stepsAfterStandby } from '../source/texts.ts';
import { TEXT } from '../texts.ts';
import { endSync } from './end-sync.ts';
import { mustEnforceRestrictions, mustHaveStoppedSource } from './source.ts';

export function disable(dr: Dr, options: { readonly force: boolean } = { force: false }): Promise<Response> {
  const { barrier, env, config } = dr.deps;
  return dr.roles.command(async (change) => {
    const role = dr.state.role();
    const { mode } = dr.state.row();
    const command = mode === 'primary' || mode === 'disabled' ? 'disable-primary' : 'disable-secondary';
    const decide = () => mustAllow(dr.state.role(), command, options.force, refusalDetailOf(dr, command));
    let decision = decide();
    const checksSource = role === 'warm-standby' && !options.force;
    if (checksSource) await mustHaveStoppedSource(dr);
    let activeSuccessor = successorOf(dr);
    const applied = dr.source.applied() ?? {};
    const isFencedCopy = role === 'fenced' && dr.copyState.extent() === 'cluster';
    let hasLeft = false;
    const plan: RoleChangePlan = {
      transition: command,
      reason: 'replication disabled',
      async prepare() {
        // A primary may have been fenced while it waited for calls to external systems.
        if (role === 'primary') [decision, activeSuccessor] = [decide(), successorOf(dr)];
        if (checksSource) mustEnforceRestrictions(dr);
        if (mode === 'secondary') await endSync(dr);
      },
      async commit(setRole) {
        // Stranded sets are kept, because they are the only copy of their writes.
        const leave = async (tx: Tx) => {
          await deleteAll(tx, SECONDARIES_PREFIX);
          for (const key of [CONTACT_KEY, PROMOTION_KEY, PUBLIC_KEY_KEY, OPERATION_TOKEN_KEY]) tx.delete(key);
          if (decision.epoch === 'next') tx.put(COPY_NOTE.key, COPY_NOTE.value);
          const applied = dr.source.applied();
          if (applied !== undefined) {
            // Only a promotion says that it replaces its source.
            tx.put(noteOfCopy('converted').key, noteOfCopy('converted').value);
            const { leaseGraceMs, tokenGrace } = dr.guard.settings;
            const tokenMaxTtlMs = tokenGrace ? config.maxLeaseTtlMs : undefined;
            await beginGrace(tx, applied.requested, env.clock.now(), leaseGraceMs, tokenMaxTtlMs);
          } else if (decision.epoch === 'next') hasLeft = await dr.copyState.leave(tx);
          setRole(tx, DISABLED);
        };
        if (decision.epoch === 'next')
          await barrier.openEpoch(dr.self.identity('').clusterId, leave, 0, false, 'departure');
        else await barrier.transact(leave);
      },
    };
    await dr.witness.onlyIfDisarmed('replication is being disabled', () => change(plan));
    dr.log.write('info', 'this cluster left its replication set', {
      beside: activeSuccessor?.clusterId ?? '',
    });
    if (hasLeft) dr.log.write('warn', COPY_TEXT.left);
    if (isFencedCopy) return accepted(WARNING.disable, COPY_TEXT.cluster);
    return accepted(
      WARNING.disable,
      activeSuccessor === undefined ? undefined : TEXT.twoClusters(clusterLabel(activeSuccessor)),
      ...(role === 'warm-standby' ? [COPY_TEXT.cluster, ...stepsAfterStandby(applied)] : []),
    );
  });
}

/** Returns the cluster that was promoted in this one's place, if any is known. */
function successorOf(dr: Dr): ServingCluster | undefined {
  const role = dr.state.role();
  return role === 'fenced' || role === 'replaced' ? servingClusterOf(servingFacts(dr)) : undefined;
}
