/**
 * The `disable` command: this cluster leaves its performance replication set. It keeps its data, and the shared data becomes
 * writable here.
 */

import { assert } from '../../../base/assert.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Response } from '../../../model/logical/request.ts';
import { holdNewMounts } from '../../../model/mounts/hidden.ts';
import { accepted } from '../../skeleton/commands.ts';
import { deleteAll } from '../../skeleton/rows.ts';
import { WARNING } from '../../skeleton/texts.ts';
import { storeNewerPrimary } from '../fencing/newer-primary.ts';
import { storePromotion } from '../fencing/promotion.ts';
import type { PerformanceRoleMachine } from '../role-machine.ts';
import {
  DISABLED,
  FORMER_SECONDARIES_PREFIX,
  loadProgress,
  loadRole,
  retireAppliedFilter,
  SECONDARIES_PREFIX,
  storeProgress,
  storeRole,
} from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';

export function disable(roles: PerformanceRoleMachine, as: 'primary' | 'secondary'): Promise<Response> {
  const { barrier } = roles.deps;
  return roles.command(`disable-${as}`, async (change) => {
    const row = roles.row();
    assert(row.mode !== 'disabled', 'only a member leaves a replication set');
    await roles.secondary()?.applier.finishApplying();
    const { partial } = await barrier.read(loadProgress);
    await change('performance replication was disabled', async (tx) => {
      if ((await loadRole(tx)).mode === 'secondary') await barrier.writeSet(tx);
      await holdNewMounts(tx, paceOf(roles.deps.env));
      await deleteAll(tx, SECONDARIES_PREFIX);
      await deleteAll(tx, FORMER_SECONDARIES_PREFIX);
      storeProgress(tx, undefined);
      await retireAppliedFilter(tx, row.setId);
      storeNewerPrimary(tx, undefined);
      storePromotion(tx, undefined);
      storeRole(tx, DISABLED);
    });
    return accepted(WARNING.disable, partial ? PERFORMANCE_TEXT.disabledPartial : undefined);
  });
}
