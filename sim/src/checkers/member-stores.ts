/** Compares the disks of Raft members with the commit log. */
import type { Bytes } from '@holdfast/core/base/bytes';
import type { VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import type { SimRaft } from '../world/raft/raft.ts';
import type { Stored } from '../world/raft/stored.ts';
import type { SeveralNodes } from '../world/several-nodes.ts';
import type { World } from '../world/world.ts';

/** Both are undefined for a disk without data. */
export type DiskCheck = { readonly stored?: Stored | undefined; readonly fault?: string | undefined };

export function raftClusters(world: World): readonly SeveralNodes[] {
  return world.scenario.store === 'raft' ? world.several : [];
}

/** Opens a copy of a member's disk and compares it with the log. No virtual time passes. */
export function examine(raft: SimRaft, copy: VolumeDisk): Promise<DiskCheck> {
  return raft.inspector.read(copy).then(
    (stored) => ({ stored, fault: stored && faultOf(raft, stored) }),
    (error: unknown) => ({ fault: `does not open: ${error}` }),
  );
}

/** Whether the store gets to the end of the log without another node. */
export function isContinued({ log, oldest }: SimRaft, stored: Stored | undefined): boolean {
  if (stored === undefined || stored.position.sequence + 1 < oldest) return false;
  const ahead = log.states.slice(stored.position.sequence + 1);
  return ahead.every(({ kind, swapId }) => kind !== 'swap' || swapId === stored.prepared);
}

function faultOf({ log, hasWalHole }: SimRaft, stored: Stored): string | undefined {
  const { sequence, hash } = stored.position;
  const state = log.states[sequence];
  if (state?.hash !== hash) return `has a commit ${sequence} that the log lacks`;
  const key = differing(stored.entries, state.entries);
  if (key !== undefined) return `differs from commit ${sequence} in ${key}`;
  const [ours, theirs] = [stored.document, state.document];
  if (ours.head.hash !== theirs.head.hash || ours.repairing !== theirs.repairing)
    return `has another head than commit ${sequence}`;
  if (![ours.head.root, ''].includes(theirs.head.root))
    return `has another Merkle root than commit ${sequence}`;
  const index = hasWalHole ? undefined : differing(stored.wal, state.wal);
  return index === undefined ? undefined : `differs from commit ${sequence} in WAL entry ${index}`;
}

function differing<Name>(ours: ReadonlyMap<Name, Bytes>, theirs: ReadonlyMap<Name, Bytes>): Name | undefined {
  for (const [name, value] of ours) {
    const other = theirs.get(name);
    if (other === undefined || Buffer.compare(value, other) !== 0) return name;
  }
  return [...theirs.keys()].find((name) => !ours.has(name));
}
