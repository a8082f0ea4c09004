/** `-snapshot-id` of the commands that read. */
import type { Query } from '../../client/client.ts';
import { flags } from '../../flags/flag.ts';

export const snapshotFlag = flags({
  'snapshot-id': {
    kind: 'string',
    usage: 'Read from the loaded snapshot with this ID instead of the live data.',
  },
});

export function snapshotQuery({ 'snapshot-id': id }: { readonly 'snapshot-id': string }): Query {
  return id === '' ? {} : { read_snapshot_id: id };
}
