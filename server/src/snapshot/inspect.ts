/** What the command line looks for in a snapshot file. */
import { FOREIGN_MESSAGE_BYTES_MAX, messagesIn } from '@holdfast/core/storage/archive/message';
import { openSnapshot, type SnapshotMeta } from './open.ts';

export { readSnapshotMeta, type SnapshotMeta } from './open.ts';

/**
 * Reads a snapshot to its end and checks it. `found` gets the name and size of all that is in it, when it is given; Vault's
 * own snapshots are read as well. Refusal with the cause for a file that is damaged, cut off or something else.
 */
export async function inspectSnapshot(
  source: AsyncIterable<Uint8Array>,
  found?: (name: string, bytes: number) => void,
): Promise<SnapshotMeta> {
  const { meta } = await openSnapshot(source, async (state) => {
    if (found === undefined) return;
    for await (const { name, value } of messagesIn(state, FOREIGN_MESSAGE_BYTES_MAX))
      found(name, name.length + value.length);
  });
  return meta;
}
