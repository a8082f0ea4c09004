import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SHIP_BYTES_MAX } from '../../base/limits.ts';
import type { Json } from '../../model/logical/request.ts';
import { addressOf, linkedRaftNodes, logOf } from '../../testing/raft-nodes.ts';
import type { Node } from '../../testing/several-nodes.ts';

const FRAMES = 12;
/** Duration of a commit on the simulated clock. */
const COMMIT_MS = 10;
const LINK = ['a.test:8201', 'x.test:8201'] as const;

test('a Raft cluster applies the backlog of its DR primary over one connection, in few commits, and waits for no timer', async () => {
  const { raft, network } = linkedRaftNodes((): Node => a);
  const a = await raft.startLone('a');
  await raft.startJoined('b', a);
  await raft.write(a, 'sys/replication/dr/primary/enable');
  const { json } = await raft.write(a, 'sys/replication/dr/primary/secondary-token', { id: 'x' });
  const x = await raft.startLone('x');
  const y = await raft.startJoined('y', x);
  const activation = { token: (json['wrap_info'] as Json)['token'], primary_api_addr: addressOf('a') };
  await raft.write(x, 'sys/replication/dr/secondary/enable', activation);
  const streams = () => logOf(x, /streaming WAL from the primary/).length;
  await raft.until('it streams', () => streams() === 1);

  network.cut(...LINK);
  const value = new Uint8Array(SHIP_BYTES_MAX / 16);
  const put = (n: number) =>
    a.vault.core.barrier.transact(async (tx) => tx.put(`shared/backlog/${n}`, value));
  await raft.settle(Promise.all(Array.from({ length: 15 * FRAMES }, (_, n) => put(n))));
  const commitTimes: number[] = [];
  x.vault.core.barrier.ledger.onChange((_keys, _head, records) => {
    if (records.length > 0) commitTimes.push(raft.env.clock.monotonic());
  });
  raft.machine('x').onStep = () => raft.env.timers.sleep(COMMIT_MS);
  network.heal(...LINK);
  const rootOf = ({ vault }: Node) => vault.core.barrier.ledger.head().root;
  await raft.until('both have the backlog', () => [x, y].every((node) => rootOf(node) === rootOf(a)));
  assert.equal(streams(), 2);
  assert.ok(commitTimes.length <= FRAMES / 2, `${commitTimes.length} commits`);
  // One more commit stores the contact with the primary.
  assert.ok(
    Math.max(...commitTimes) - Math.min(...commitTimes) <= commitTimes.length * COMMIT_MS,
    `at ${commitTimes}`,
  );
  await raft.close();
});
