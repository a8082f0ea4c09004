import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeAt } from '@holdfast/core/cluster/testing/memory-raft';
import {
  asRegistry,
  withAdmitted,
  withLeaving,
  withNode,
  withNodeDetails,
  withoutNodes,
  withVote,
} from './registry.ts';
import { candidate, votersOf } from './testing/registries.ts';

const three = votersOf('abc');
const all = new Set('abc');

test('a voter is not removed, demoted or replaced while the others lack a majority of complete stores', () => {
  const stores = new Map(
    Object.entries({ a: storeAt(9), b: storeAt(0, { state: 'incomplete' }), c: storeAt(9) }),
  );
  for (const change of [
    (id: string) => withLeaving(three, id, all, stores),
    (id: string) => withVote(three, id, false, all, stores),
    (id: string) => withAdmitted(three, candidate(id), 'pin', new Set('a'), new Set(), stores),
  ]) {
    assert.throws(
      () => change('c'),
      /node "c": only 1 of the other 2 voters are known to have a complete copy/,
    );
    assert.notDeepEqual(change('b'), three);
  }
});

test('the ID and the address of a running node are refused', () => {
  assert.throws(
    () => withAdmitted(three, candidate('c'), 'pin', all),
    /node_id "c" is in use by the running node at c:8201/,
  );
  assert.throws(
    () => withAdmitted(three, { ...candidate('d'), address: 'b:8201' }, 'pin', all),
    /in use by the running node "b"/,
  );
});

test('a node that is still starting keeps its ID and address, unless it repeats its own join', () => {
  const first = withAdmitted(three, candidate('d'), 'first', all);
  const join = (changes: object) =>
    withAdmitted(first, { ...candidate('d'), ...changes }, 'second', all, new Set(['first']));
  assert.throws(() => join({ address: 'twin:8201' }), /node_id "d" is in use by the running node at d:8201/);
  assert.throws(() => join({ id: 'twin' }), /in use by the running node "d"/);
  assert.deepEqual(join({}).removed, ['first']);
});

test('a join whose write is repeated changes nothing more', () => {
  const once = withAdmitted(three, candidate('d'), 'pin', all);
  assert.equal(withAdmitted(once, candidate('d'), 'pin', all), once);
});

test('a removal or demotion that would cost the quorum is refused, and that of a dead voter is not', () => {
  const live = new Set('ab');
  assert.throws(() => withLeaving(three, 'b', live), /cannot remove node "b": only 1 of the other 2 voters/);
  assert.throws(() => withVote(three, 'b', false, live), /cannot demote node "b"/);
  assert.equal(withLeaving(three, 'c', live).nodes[2]?.leaving, true);
  assert.equal(withVote(three, 'c', false, live).nodes[2]?.serial, 2);
});

test('removals under way count against the quorum', () => {
  const two = withLeaving(withLeaving(three, 'c', all), 'b', all);
  assert.throws(() => withLeaving(two, 'a', all), /it is the only voter/);
});

test('a restart does not undo a demotion by the operator', () => {
  const demoted = withNode(three, 'c', { nonVoter: true });
  assert.equal(withNodeDetails(demoted, 'c', candidate('c')).nodes[2]?.nonVoter, true);
});

test('the cluster moves to the next etcd when its last old node is upgraded or removed', () => {
  const upgraded = (ids: string) =>
    [...ids].reduce((registry, id) => withNodeDetails(registry, id, candidate(id, '3.5.26')), three);
  const mixed = upgraded('ab');
  assert.throws(
    () => withAdmitted(mixed, candidate('d', '3.6.1'), 'pin', all),
    /has etcd 3.6.1, but the cluster runs etcd 3.4/,
  );
  for (const registry of [upgraded('abc'), withoutNodes(mixed, mixed.nodes.slice(2))]) {
    assert.equal(withAdmitted(registry, candidate('d', '3.6.1'), 'pin', all).nodes.at(-1)?.id, 'd');
    assert.throws(() => withAdmitted(registry, candidate('d'), 'pin', all), /cannot be downgraded/);
  }
});

test('a registry of a newer format is refused', () => {
  assert.throws(() => asRegistry({ ...three, format: 2 }), /newer version of Holdfast/);
});

test('a node whose etcd can lose writes is not admitted, even beside members that have the same', () => {
  const old = votersOf('abc', '3.5.5');
  assert.throws(
    () => withAdmitted(old, candidate('d', '3.5.5'), 'pin', all),
    /node "d": etcd 3.5.5 can lose acknowledged writes.* 3.5.6 or a later 3.5/,
  );
  assert.equal(withAdmitted(old, candidate('d', '3.5.6'), 'pin', all).nodes.length, 4);
});
