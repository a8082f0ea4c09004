import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  mostRecent,
  needsForce,
  parsePeers,
  recovered,
  withListedOnly,
  withOnlyMember,
} from './peers-file.ts';
import { withAdmitted } from './registry.ts';
import { candidate, votersOf } from './testing/registries.ts';
import type { LogEnd } from './wal.ts';

const five = votersOf('abcde');
const listed = (ids: string) => [...ids].map((id) => ({ id, address: `${id}:8201`, nonVoter: false }));

test('a file means the same however it was saved', () => {
  for (const text of [
    '[{"id":"a","address":"a:8201"}]',
    '\ufeff[\r\n{"id": "a", "address": "https://a:8201", "non_voter": "false"}\r\n]\r\n',
  ]) {
    assert.deepEqual(parsePeers(text, 'a'), listed('a'));
  }
});

test('each mistake in the file is named', () => {
  const a = '{"id":"a","address":"a:1"}';
  for (const [text, message] of [
    [`[${a},]`, /not valid JSON/],
    [`[\n\u00a0${a}]`, /not valid JSON.*line 2 has the invisible character U\+00A0/],
    ['[{"id":"a\u200b","address":"a:1"}]', /does not list this node.*U\+200B/],
    [a, /expected a list/],
    ['["a:1"]', /needs an "id" and an "address"/],
    ['[{"id":"a","address":"a"}]', /host and port/],
    ['[{"id":"a","address":"a:1","nonvoter":true}]', /unknown field "nonvoter"/],
    ['[{"id":"a","address":"a:1","non_voter":2}]', /true or false/],
    ['[{"id":"a","address":"a:1","non_voter":true}]', /lists no voter/],
    [`[${a},${a}]`, /"a" is listed twice/],
    [`[${a},{"id":"b","address":"a:1"}]`, /a:1 is listed twice/],
    ['[{"id":"b","address":"b:1"}]', /does not list this node/],
    ['[]', /does not list this node/],
  ] as const) {
    assert.throws(() => parsePeers(text, 'a'), message);
  }
});

test('only survivors without a quorum force a new membership', () => {
  assert.deepEqual(
    ['a', 'ab', 'abc'].map((ids) => needsForce(five, listed(ids))),
    [true, true, false],
  );
});

test('a later term beats a longer log, and all survivors choose the same node', () => {
  const ends: [string, LogEnd][] = [
    ['a', { term: 2, index: 90 }],
    ['c', { term: 3, index: 50 }],
    ['b', { term: 3, index: 50 }],
    ['d', { term: 3, index: 49 }],
  ];
  assert.deepEqual([mostRecent(new Map(ends)), mostRecent(new Map(ends.toReversed()))], ['b', 'b']);
});

test('a forced recovery removes the unlisted nodes, and ends the need for force', () => {
  const recover = (registry: typeof five) => withListedOnly(withOnlyMember(registry, 'b', 1), listed('ab'));
  const after = recover(five);
  assert.deepEqual(
    after.nodes.map(({ id, serial, member }) => [id, serial, member?.voter]),
    [
      ['a', 2, undefined],
      ['b', 1, true],
    ],
  );
  assert.deepEqual(after.removed, ['c', 'd', 'e']);
  assert.deepEqual([after.forced, recovered(five, listed('abc'), 0).forced], [1, undefined]);
  assert.equal(needsForce(after, listed('ab')), false);
  assert.deepEqual(recover(after), after);
});

test('the file of a survivor that starts late removes no node that has joined since the recovery', () => {
  const first = recovered(five, listed('abcd'), five.generation);
  assert.deepEqual(first.removed, ['e']);
  const grown = withAdmitted(first, candidate('f'), 'f', new Set());
  assert.equal(recovered(grown, listed('abcd'), five.generation), grown);
  assert.deepEqual(recovered(grown, listed('abcd'), grown.generation).removed, ['e', 'f']);
});
