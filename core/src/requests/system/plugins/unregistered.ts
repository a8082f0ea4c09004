/** The doctor's check for plugins that are in use and not in the catalog, as after a migration. It reads every mount that can have one. */
import { PLUGINS } from '@holdfast/api/checks';
import type { NodeCheck } from '@holdfast/api/doctor/report';
import { messageOf } from '@holdfast/api/values';
import { paceOf } from '../../../base/pace.ts';
import { whyUnregistered } from '../../../model/mounts/closed.ts';
import type { Core } from '../../kernel/core.ts';
import { pluginsInUse } from './usage.ts';

export async function unregisteredChecks(core: Core): Promise<readonly NodeCheck[]> {
  if (core.nodeState() === 'standby' || !core.barrier.ledger.features().includes('plugins')) return [];
  const checks: NodeCheck[] = [];
  try {
    for (const id of await pluginsInUse(core.store, paceOf(core.env))) {
      const remedy = await core.store.read((tx) => whyUnregistered(tx, id));
      if (remedy === undefined) continue;
      const reason = 'It is in use but not registered, so its mounts or connections are unavailable.';
      checks.push(PLUGINS.of(`${id.kind} ${id.name}`).warn(reason, remedy));
    }
  } catch (failure) {
    return [PLUGINS.unknown(`The mounts could not be read: ${messageOf(failure)}.`, 'Try again.')];
  }
  return checks;
}
