import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assessRound, type Reply } from './founder.ts';

const candidate = (id: string, sees = 'a,b,c'): Reply => ({
  address: id,
  json: { initialized: false, self_initialization: { id, sees } },
});

test('one of three new nodes is the founder, whether or not each lists itself', () => {
  const ids = ['c', 'a', 'b'];
  for (const listsItself of [true, false]) {
    const replies = (own: string) => ids.filter((id) => listsItself || id !== own).map((id) => candidate(id));
    assert.deepEqual(
      ids.filter((id) => assessRound(id, replies(id)).obstacle === undefined),
      ['a'],
    );
  }
});

test('the only node with the stanza is the founder', () => {
  assert.equal(assessRound('z', [{ address: 'b', json: { initialized: false } }]).obstacle, undefined);
});

test('a node founds nothing while another may have data, or may be a founder', () => {
  const cases: readonly (readonly [readonly Reply[], RegExp])[] = [
    [[candidate('b'), { address: 'c', json: { initialized: true } }], /c is initialized, so/],
    [[candidate('b'), { address: 'c', problem: 'refused' }], /unknown whether c/],
    [[candidate('b'), { address: 'c', json: { errors: [] }, problem: 'status 503' }], /status 503/],
    [[candidate('a', 'a')], /no other node/],
    [[candidate('c', 'b,c')], /the same nodes/],
    [[candidate('b'), candidate('c', '')], /the same nodes/],
  ];
  for (const [replies, obstacle] of cases) assert.match(assessRound('a', replies).obstacle ?? '', obstacle);
});
