/** Inspects a snapshot file for the command line. */
import { FOREIGN_MESSAGE_BYTES_MAX, messagesIn } from '@holdfast/core/storage/archive/message';
import { openSnapshot, type SnapshotMeta } from './open.ts';

export { readSnapshotMeta, type SnapshotMeta } from './open.ts';

/**
 * Reads a snapshot to its end and verifies it. `found`, if given, gets the name and size of each entry. Vault's own snapshots are
 * read as well. Throws a Refusal with the cause if the file is damaged, truncated or not a snapshot.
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
