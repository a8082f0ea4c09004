/** Saves everything that this cluster stores into one file, and takes such a file back. */
import { sysStorageRaftSnapshot } from '@holdfast/api/endpoints/sys-storage-raft';
import { throttleOf } from '../../../archive/throttle.ts';
import { writeState } from '../../../archive/write.ts';
import { archiveOf } from '../../../backup/archive-of.ts';
import { EMPTY } from '../../../base/bytes.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { restoreFrom } from './restore-from.ts';

export const storageRaftSnapshotRoute = systemRoute(sysStorageRaftSnapshot, {
  read: async ({ core }) => {
    const { barrier, env } = core;
    const throttle = throttleOf(env, barrier.ledger);
    const archive = archiveOf(core, (facts) => writeState(barrier.ledger, facts), {
      paged: (_share, workMs) => throttle(workMs),
      ended: ({ index }) => env.log.named('storage.raft').write('info', 'took a snapshot', { index }),
    });
    return { raw: { contentType: 'application/gzip', bytes: EMPTY, archive } };
  },
  update: ({ core, request }) => restoreFrom(core, request, false),
});
