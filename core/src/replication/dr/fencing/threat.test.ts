import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { History } from '../../sync/lineage.ts';
import { E1, E2B, E2C, history, OTHER } from '../../testing/histories.ts';
import { threatOf } from './threat.ts';

const peer = (of: History, clusterId: string, announces = false) => ({ ...of, clusterId, announces });

test('a primary is fenced only by a peer that proves another writer', () => {
  const rows: [string, History, ReturnType<typeof peer>, string | undefined][] = [
    ['a follower that is behind', history(100, E1), peer(history(80, E1), 'B'), undefined],
    ['a follower that is level', history(100, E1), peer(history(100, E1), 'B'), undefined],
    [
      'a promoted cluster that announces itself',
      history(100, E1),
      peer(history(95, E1, E2B), 'B', true),
      'epoch',
    ],
    [
      'a follower that followed a promoted cluster',
      history(100, E1),
      peer(history(95, E1, E2B), 'C'),
      'epoch',
    ],
    [
      'a demoted cluster that gives up its own branch',
      history(100, E1, E2B),
      peer(history(99, E1, E2C), 'C'),
      undefined,
    ],
    [
      'a beside-promoted cluster that announces itself',
      history(100, E1, E2B),
      peer(history(99, E1, E2C), 'C', true),
      'epoch',
    ],
    [
      'a follower that holds records of our epoch that we lost',
      history(90, E1),
      peer(history(100, E1), 'B'),
      'log',
    ],
    ['our own clone', history(90, E1), peer(history(100, E1), 'A'), undefined],
    ['an unrelated cluster', history(90, E1), peer(history(100, OTHER), 'X'), undefined],
    ['a cluster with nothing', history(90, E1), peer(history(0), 'B'), undefined],
    ['the old primary, rejoining', history(120, E1, E2B), peer(history(130, E1), 'A'), undefined],
  ];
  for (const [who, mine, other, expected] of rows) {
    assert.equal(threatOf(mine, 'A', other)?.kind, expected, who);
  }
});

test('a follower with a different WAL entry in this epoch shows that the primary was cloned or rolled back', () => {
  const follower = peer(history(90, E1), 'B');
  const other = 'f'.repeat(64);
  assert.equal(threatOf(history(100, E1), 'A', follower, other)?.kind, 'log');
  assert.equal(threatOf(history(100, E1), 'A', follower, follower.head.hash), undefined);
  // With a promotion in between, differing WAL entries belong to the old branch, which rejoins.
  assert.equal(threatOf(history(100, E1, E2B), 'B', peer(history(97, E1), 'A'), other), undefined);
});
