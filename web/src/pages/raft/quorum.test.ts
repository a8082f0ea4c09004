import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftServerState, RaftState } from '@holdfast/api/raft-state';
import { quorumOf, toleranceWithout } from './quorum.ts';

function server(id: string, status: RaftServerState['status'], healthy: boolean): RaftServerState {
  const log = { last_contact: '0s', last_term: 2, last_index: 9, stable_since: '' };
  return {
    ...log,
    id,
    name: id,
    address: '',
    node_status: 'alive',
    version: '',
    node_type: 'voter',
    status,
    healthy,
  };
}

const ONE_DOWN: RaftState = {
  healthy: false,
  failure_tolerance: 0,
  leader: 'a',
  voters: ['a', 'b', 'c'],
  servers: {
    a: server('a', 'leader', true),
    b: server('b', 'voter', false),
    c: server('c', 'voter', true),
    d: server('d', 'non-voter', true),
  },
};

test('the quorum is drawn from healthy voters, and a non-voter does not count', () => {
  const { voters, nonVoters, needed, tone } = quorumOf(ONE_DOWN);
  const ids = [voters, nonVoters].map((servers) => servers.map(({ id }) => id));
  assert.deepEqual([ids, needed, tone], [[['a', 'c', 'b'], ['d']], 2, 'danger']);
});

test('removing a healthy voter beside a failed one would lose the quorum', () => {
  assert.deepEqual(
    ['b', 'c', 'd'].map((id) => toleranceWithout(ONE_DOWN, id)),
    [0, -1, 0],
  );
});
