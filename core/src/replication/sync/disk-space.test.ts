import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberView } from '../../storage/ledger/member/view.ts';
import { type Disks, mustFitCommits, SyncTooLarge } from './disk-space.ts';

const MIB = 1024 * 1024;

/** A single node, or a Raft cluster whose first node is the active one, with this many MiB free on each. */
function disksOf(...freeMib: readonly number[]): Disks {
  const lacking = (bytes: number) => freeMib.flatMap((free, at) => (free * MIB < bytes ? `n${at}` : []));
  const hasFreeSpace = async (bytes = 0) => !lacking(bytes).includes('n0');
  if (freeMib.length === 1) return { ledger: { hasFreeSpace } };
  // Only its presence is read.
  return { ledger: { hasFreeSpace, member: {} as MemberView }, raft: { nodesLackingSpace: lacking } };
}

test('a single node needs room for a commit in its WAL and in its table', async () => {
  await mustFitCommits(disksOf(548), 274 * MIB);
  await assert.rejects(mustFitCommits(disksOf(547), 274 * MIB), SyncTooLarge);
});

test('every Raft node needs room for the Raft log too', async () => {
  await mustFitCommits(disksOf(1096, 1096, 1096), 274 * MIB);
  await assert.rejects(mustFitCommits(disksOf(1096, 1096, 700), 274 * MIB), /1096 MiB more, .* node "n2" /);
});

test('the share of the Raft log does not grow beyond what the log retains', async () => {
  await mustFitCommits(disksOf(24_096, 24_096, 24_096), 10_000 * MIB);
  await assert.rejects(mustFitCommits(disksOf(24_095, 24_096, 24_096), 10_000 * MIB), SyncTooLarge);
});
