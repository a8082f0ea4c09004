/** sys/storage/raft/snapshot-load: snapshots that are loaded beside the live data. */
import { declareSys } from '../endpoint.ts';
import { OVERRIDES } from '../overrides.ts';

const CONTROL = { access: 'token', outsideTransaction: true } as const;

export const sysSnapshotLoad = declareSys({
  path: 'storage/raft/snapshot-load',
  synopsis: 'Loads a snapshot beside the live data, to read or recover single items.',
  description: `The body is a snapshot of this cluster. The live data does not change. The active node keeps the snapshot
for 72 hours, or until it is sealed or steps down.`,
  operations: {
    update: { summary: 'Load a snapshot.', stream: 'upload', ...CONTROL },
    list: { summary: 'List the loaded snapshots.', ...CONTROL },
  },
});

export const sysSnapshotLoadId = declareSys({
  path: 'storage/raft/snapshot-load/{snapshot_id}',
  synopsis: 'Shows or unloads a loaded snapshot.',
  description: 'The status is "loading", with its progress, "ready" or "error".',
  fields: {
    snapshot_id: { type: 'string', in: 'path', uuid: true, description: 'ID of the loaded snapshot.' },
    force: {
      type: 'bool',
      in: 'query',
      default: false,
      description: OVERRIDES.unload,
    },
  },
  operations: {
    read: { summary: 'Show the status.', ...CONTROL },
    delete: { summary: 'Unload the snapshot.', ...CONTROL, status: 204 },
  },
});

export const sysSnapshotAutoLoad = declareSys({
  path: 'storage/raft/snapshot-auto/snapshot-load/{name}',
  synopsis: 'Loads an automated snapshot beside the live data.',
  description: 'Returns immediately. sys/storage/raft/snapshot-load shows the progress.',
  fields: {
    name: { type: 'string', in: 'path', description: 'Name of the backup.' },
    url: {
      type: 'string',
      required: true,
      pasted: true,
      description: 'A file at the destination of the backup, as its status shows it.',
    },
  },
  operations: { update: { summary: 'Load a snapshot.', ...CONTROL } },
});
