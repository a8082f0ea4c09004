import { sysReplicationDrSafetySuspend } from '@holdfast/api/endpoints/sys-replication-safety';
import type { Tx } from '../../../../barrier/store.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { systemRoute } from '../../../../kernel/core.ts';
import { mountPath, quoted } from '../../../../mounts/mount-path.ts';
import { findMount } from '../../../../mounts/table.ts';
import { showSafety } from '../safety.ts';

/** They are stored in the row of the role. */
const MOUNTS_MAX = 100;

async function mountsAt(tx: Tx, given: readonly string[]): Promise<readonly string[]> {
  if (given.length > MOUNTS_MAX)
    throw badRequest(`name at most ${MOUNTS_MAX} mounts, or none to suspend all`);
  const paths = [...new Set(given.map((path) => mountPath(path.trim())))];
  for (const path of paths) {
    if ((await findMount(tx, path))?.rest !== '')
      throw badRequest(`no mount is at ${quoted(path)}; the path of an auth method begins with auth/`);
  }
  return paths;
}

export const replicationDrSafetySuspendRoute = systemRoute(sysReplicationDrSafetySuspend, {
  async update({ core, fields }) {
    await core.replication.guard.suspend(await core.store.read((tx) => mountsAt(tx, fields.mounts ?? [])));
    return showSafety(core);
  },
});
