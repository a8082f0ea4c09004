/** The doctor's check for plugins that are in use and not in the catalog, as after a migration. It reads every mount that can have one. */

import type { NodeCheck } from '@holdfast/api/doctor/report';
import { messageOf } from '@holdfast/api/values';
import { paceOf } from '../../../base/pace.ts';
import { whyUnregistered } from '../../../model/mounts/closed.ts';
import { finding } from '../../../replication/operations/findings/table.ts';
import type { Core } from '../../kernel/core.ts';
import { pluginsInUse } from './usage.ts';

export async function unregisteredChecks(core: Core): Promise<readonly NodeCheck[]> {
  if (core.nodeState() === 'standby' || !core.barrier.ledger.features().includes('plugins')) return [];
  const checks: NodeCheck[] = [];
  try {
    for (const id of await pluginsInUse(core.store, paceOf(core.env))) {
      const refusal = await core.store.read((tx) => whyUnregistered(tx, id));
      if (refusal !== undefined) checks.push(finding('plugin-unregistered', { id, refusal }));
    }
  } catch (failure) {
    return [finding('mounts-unread', { error: messageOf(failure) })];
  }
  return checks;
}
