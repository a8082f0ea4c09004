/**
 * sys/replication/dr/safety/suspend: lets a primary accept writes without its secondaries, by suspending the write lease and
 * synchronous replication for some mounts or for all.
 */
import { sysReplicationDrSafetySuspend } from '@holdfast/api/endpoints/sys-replication-safety';
import { badRequest } from '../../../../../base/refusal.ts';
import { mountPath, quoted } from '../../../../../model/mounts/mount-path.ts';
import { findMountInCluster } from '../../../../../model/mounts/table.ts';
import type { ReadTx } from '../../../../../storage/barrier/store.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { showSafety } from '../safety.ts';

/** Maximum number of suspended mounts. The list is stored in the one entry that holds the cluster's replication role. */
const MOUNTS_MAX = 100;

/**
 * Validates the `given` mount paths and merges them with those already `suspended`, which would otherwise refuse writes again. An
 * empty result means all mounts.
 */
async function mountsAt(
  tx: ReadTx,
  given: readonly string[],
  suspended: readonly string[],
): Promise<readonly string[]> {
  if (given.length === 0) return [];
  const paths = given.slice(0, MOUNTS_MAX + 1).map((path) => mountPath(path.trim()));
  const all = [...new Set([...suspended, ...paths])];
  if (Math.max(given.length, all.length) > MOUNTS_MAX)
    throw badRequest(`name at most ${MOUNTS_MAX} mounts, or none to suspend all`);
  for (const path of paths) {
    if ((await findMountInCluster(tx, path))?.rest !== '')
      throw badRequest(`no mount is at ${quoted(path)}; the path of an auth method begins with auth/`);
  }
  return all;
}

export const replicationDrSafetySuspendRoute = systemRoute(sysReplicationDrSafetySuspend, {
  async update({ core, fields }) {
    const { guard } = core.replication;
    const suspended = guard.suspension()?.mounts ?? [];
    await guard.suspend(await core.store.read((tx) => mountsAt(tx, fields.mounts ?? [], suspended)));
    return showSafety(core);
  },
});
