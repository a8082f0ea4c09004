import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowAgreement, secondaryAgreement } from './agreement.ts';
import { parseDr } from './facts.ts';

test('an unknown value is undefined, and a missing list is empty', () => {
  const dr = parseDr({
    mode: 'primary',
    secondaries: [{ last_heartbeat: null }],
    known_secondaries: null,
    fenced: null,
  });
  assert.deepEqual([dr.secondaries, dr.known_secondaries, dr.fenced], [[{}], [], undefined]);
});

test('a status of any shape is read without an error', () => {
  for (const odd of [{}, { mode: 7 }, { secondaries: 'x', commands: [1, null], epoch: [], role: 'king' }]) {
    assert.equal(parseDr(odd).role, 'disabled');
  }
});

test('matching Merkle roots prove equality; different ones mean something only at the same index', () => {
  const dr = (mine: string, theirs: string | null, myIndex: number, theirIndex: number | null) =>
    parseDr({
      mode: 'secondary',
      connection_state: 'ready',
      merkle_root: mine,
      primary_merkle_root: theirs,
      last_wal: myIndex,
      primary_announced_index: theirIndex,
    });
  assert.equal(secondaryAgreement(dr('aa', 'aa', 5, 5)).text, 'Equal');
  assert.equal(secondaryAgreement(dr('aa', 'bb', 5, 6)).text, 'Writes in flight');
  assert.equal(secondaryAgreement(dr('aa', 'bb', 5, 5)).text, 'Different');
  assert.equal(secondaryAgreement(dr('aa', null, 5, null)).text, 'Not compared yet');
  const primary = parseDr({
    mode: 'primary',
    merkle_root: 'aa',
    last_wal: 9,
    secondaries: [{ node_id: 'b', connection_status: 'connected', merkle_root: 'aa', merkle_root_index: 9 }],
  });
  const row = primary.secondaries[0];
  assert.ok(row);
  assert.equal(rowAgreement(primary, row).text, 'Equal');
});

test('a side that is unreachable is never reported as equal', () => {
  const alone = parseDr({
    mode: 'secondary',
    merkle_root: 'aa',
    last_wal: 5,
    primary_merkle_root: 'aa',
    primary_announced_index: 5,
    connection_state: 'transient_failure',
  });
  assert.deepEqual(secondaryAgreement(alone), { text: 'Equal at the last contact', tone: 'neutral' });
  const primary = parseDr({
    mode: 'primary',
    merkle_root: 'aa',
    last_wal: 9,
    secondaries: [
      { node_id: 'b', connection_status: 'disconnected', merkle_root: 'aa', merkle_root_index: 9 },
    ],
  });
  const row = primary.secondaries[0];
  assert.ok(row);
  assert.equal(rowAgreement(primary, row).text, 'Equal at the last contact');
});
