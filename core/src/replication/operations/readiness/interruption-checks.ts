/**
 * A readiness check that lists the mounts whose calls to external systems were interrupted. Readiness can be read without a
 * token, so a mount in a namespace is shown only as its namespace ID.
 */

import type { Check } from '@holdfast/api/failover';
import { recentInterruptions } from '../../../model/mounts/interruptions.ts';
import { publicPath } from '../../../model/mounts/public-path.ts';
import type { DrContext } from '../../dr/context.ts';
import { finding } from '../findings/table.ts';

const NAMED_MAX = 8;

export async function interruptionChecks({ deps }: DrContext): Promise<readonly Check<'plugins'>[]> {
  const mounts = await deps.barrier.read(async (tx) => {
    const { paths, isComplete } = await recentInterruptions(tx, deps.env.clock.now());
    const shown = new Set<string>();
    for (const path of paths.slice(0, NAMED_MAX)) shown.add(await publicPath(tx, path));
    const more = paths.length - NAMED_MAX;
    return more > 0 ? [...shown, `${more} more${isComplete ? '' : ' at least'}`] : [...shown];
  });
  return mounts.length === 0 ? [] : [finding('calls-interrupted', { mounts })];
}
