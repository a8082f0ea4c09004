/** sys/storage/raft/snapshot: saves everything that this cluster stores into one file, and restores such a file. */
import { sysStorageRaftSnapshot } from '@holdfast/api/endpoints/sys-storage-raft';
import { archiveOf } from '../../../../backup/archive-of.ts';
import { Throttle, TIME_SHARES, WriteLoad } from '../../../../base/budget.ts';
import { EMPTY } from '../../../../base/bytes.ts';
import { writeState } from '../../../../storage/archive/write.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { restoreFrom } from './restore-from.ts';

/** Only the work beyond this time is throttled, because clients wait 60 s by default. */
const URGENT_MS = 15_000;

export const storageRaftSnapshotRoute = systemRoute(sysStorageRaftSnapshot, {
  read: async ({ core }) => {
    const { barrier, env } = core;
    const throttle = new Throttle(
      env,
      TIME_SHARES.snapshotSave,
      undefined,
      new WriteLoad(env.clock, barrier.ledger),
    );
    let workedMs = 0;
    const archive = archiveOf(core, (facts) => writeState(barrier.ledger, facts), {
      paged(_share, workMs) {
        workedMs += workMs;
        return throttle.pause(workedMs > URGENT_MS ? workMs : 0);
      },
      ended: ({ index }) =>
        env.log.named('storage.raft').write('info', 'read all data for a snapshot', { index }),
    });
    return { raw: { contentType: 'application/gzip', bytes: EMPTY, archive } };
  },
  update: ({ core, request, caller, fields }) =>
    restoreFrom(
      { core, request, caller },
      {
        force: false,
        keepsKeys: fields.keep_keys,
        revivesCredentials: fields.revive_credentials,
      },
    ),
});
