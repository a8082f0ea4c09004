import assert from 'node:assert/strict';
import { test } from 'node:test';
import { candidate, MemoryRaft } from '../../../../cluster/testing/memory-raft.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { openNode } from '../../testing/system-node.ts';

/** The active node a of three voters. */
async function threeVoters() {
  const { node, rootToken: token } = await openNode({ storageType: 'raft' });
  const raft = new MemoryRaft(...['a', 'b', 'c'].map((id) => candidate(id)));
  Object.assign(node.core, { raft: raft.of('a') });
  const change = async (path: string, body: Json) => {
    const answer = await node.ask('update', `sys/storage/raft/${path}`, { token, body });
    return `${answer.status} ${JSON.stringify(answer.body)}`;
  };
  const nonVoters = async () =>
    (await raft.of('a').servers()).filter(({ nonVoter }) => nonVoter).map(({ id }) => id);
  return { node, token, raft, change, nonVoters };
}

test('the configuration lists every server, with its vote', async () => {
  const { node, token, raft } = await threeVoters();
  raft.update('c', { voter: false });
  const { body } = await node.ask('read', 'sys/storage/raft/configuration', { token });
  const row = (id: string, leader: boolean, voter: boolean) => ({
    node_id: id,
    address: `${id}.example:8201`,
    leader,
    voter,
    protocol_version: '3',
  });
  assert.deepEqual(body.data, {
    config: { servers: [row('a', true, true), row('b', false, true), row('c', false, false)], index: 0 },
  });
});

test('demote makes a permanent non-voter, and promote undoes it', async () => {
  const { raft, change, nonVoters } = await threeVoters();
  assert.match(await change('demote', { server_id: 'c' }), /^204/);
  assert.deepEqual([raft.voters(), await nonVoters()], [['a', 'b'], ['c']]);
  assert.match(await change('demote', { server_id: 'c' }), /^400.*already a non-voter/);
  assert.match(await change('promote', { server_id: 'c' }), /^204/);
  assert.deepEqual(await nonVoters(), []);
});

test('a refused change leaves the cluster as it was', async () => {
  const { raft, change, nonVoters } = await threeVoters();
  raft.down.add('c');
  assert.match(await change('demote', { server_id: 'a' }), /^400.*current leader/);
  assert.match(await change('demote', { server_id: 'b' }), /^400.*quorum/);
  assert.match(await change('remove-peer', { server_id: 'b' }), /^400.*quorum/);
  assert.match(await change('promote', { server_id: 'b' }), /^400.*not a permanent non-voter/);
  assert.match(await change('promote', { server_id: 'x' }), /^400.*not found/);
  assert.match(await change('demote', {}), /^400.*no server id provided/);
  assert.deepEqual([raft.voters(), await nonVoters()], [['a', 'b', 'c'], []]);
});

test('a DR secondary changes its servers only for a DR operation token', async () => {
  const { node, raft, change } = await threeVoters();
  node.become('dr-secondary');
  for (const path of ['demote', 'promote', 'remove-peer']) {
    assert.match(await change(path, { server_id: 'c' }), /^403/);
    assert.match(await change(path, { server_id: 'c', dr_operation_token: 'batch-dr-token' }), /^204/);
  }
  assert.deepEqual(raft.ids(), ['a', 'b']);
});
