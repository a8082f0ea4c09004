/** sys/storage/raft/snapshot: saves everything that this cluster stores into one file, and restores such a file. */
import { sysSnapshotLoad, sysSnapshotLoadId } from '@holdfast/api/endpoints/sys-snapshot-load';
import {
  sysStorageRaftSnapshot,
  sysStorageRaftSnapshotConvert,
  sysStorageRaftSnapshotDryRun,
  sysStorageRaftSnapshotForce,
} from '@holdfast/api/endpoints/sys-storage-raft';
import { archiveOf } from '../../../../backup/archive-of.ts';
import { Throttle, TIME_SHARES, WriteLoad } from '../../../../base/budget.ts';
import { EMPTY } from '../../../../base/bytes.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { writeState } from '../../../../storage/archive/write.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { convertFrom, restoreFrom, uploadOf } from './restore-from.ts';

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
  update: (call) =>
    restoreFrom(call, {
      force: false,
      keepsKeys: call.fields.keep_keys,
      revivesCredentials: call.fields.revive_credentials,
    }),
});

/** sys/storage/raft/snapshot-force: restores an uploaded snapshot with `force`, which a snapshot of Vault or OpenBao needs. */
export const storageRaftSnapshotForceRoute = systemRoute(sysStorageRaftSnapshotForce, {
  update: (call) =>
    restoreFrom(call, {
      force: true,
      keepsKeys: 'keep_keys' in call.request.query,
      revivesCredentials: call.fields.revive_credentials,
      replacesOriginal: call.fields.replace_original,
    }),
});

/**
 * Restores an uploaded Vault or OpenBao snapshot. With `keep_closed`, items that cannot be converted are stored as unusable,
 * instead of blocking the restore.
 */
export const storageRaftSnapshotConvertRoute = systemRoute(sysStorageRaftSnapshotConvert, {
  async update(call) {
    await convertFrom(call, {
      isDryRun: false,
      keepsClosed: call.fields.keep_closed,
      replacesOriginal: call.fields.replace_original,
    });
    return NO_CONTENT;
  },
});

/** Reports what the restore of an uploaded Vault or OpenBao snapshot would convert, without changing anything. */
export const storageRaftSnapshotDryRunRoute = systemRoute(sysStorageRaftSnapshotDryRun, {
  update: async (call) => ({
    data: await convertFrom(call, { isDryRun: true, keepsClosed: call.fields.keep_closed }),
  }),
});

// Loads a snapshot beside the live data, shows it, and unloads it.

export const snapshotLoadRoute = systemRoute(sysSnapshotLoad, {
  update: async ({ core, request }) => ({
    data: await core.backups.loaded.upload(uploadOf(request), Number(request.headers['content-length']) || 0),
  }),
  list: async ({ core }) => {
    const key_info = Object.fromEntries(core.backups.loaded.list().map((one) => [one.snapshot_id, one]));
    return { data: { keys: Object.keys(key_info), key_info } };
  },
});

export const snapshotLoadIdRoute = systemRoute(sysSnapshotLoadId, {
  read: async ({ core, fields }) => ({ data: core.backups.loaded.status(fields.snapshot_id) }),
  delete: async ({ core, fields }) => {
    await core.backups.loaded.unload(fields.snapshot_id, fields.force);
    return NO_CONTENT;
  },
});
