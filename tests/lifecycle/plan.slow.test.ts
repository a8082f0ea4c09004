import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  choose,
  cover,
  formatMoves,
  impossiblePairs,
  mistakeIn,
  pairsIn,
  parseMoves,
  shrink,
} from './plan.ts';
import { shapeNamed } from './shapes.ts';
import { STEPS } from './steps.ts';

const RAFT = shapeNamed('raft');

test('a seed always chooses the same steps, and their printed form replays them', () => {
  const moves = choose(RAFT, 7, 20);
  assert.deepEqual(choose(RAFT, 7, 20), moves);
  assert.notDeepEqual(choose(RAFT, 8, 20), moves);
  assert.deepEqual(parseMoves(formatMoves(moves)), moves);
  assert.throws(() => parseMoves('rotate,rotat'), /unknown step "rotat"/);
});

test('impossible pairs follow from the preconditions', () => {
  const pairs = [...impossiblePairs(RAFT)];
  const otherShapes = ['the clusters have no description', 'no release has created the clusters'];
  const never = pairs.filter(([, why]) => otherShapes.includes(why));
  assert.equal(never.length, STEPS.length ** 2 - (STEPS.length - otherShapes.length) ** 2);
  assert.deepEqual(Object.fromEntries(pairs.filter((pair) => !never.includes(pair))), {
    'switchover > follow': 'no former primary is down',
    'failover > switchover': 'there is no DR secondary',
    'failover > failover': 'there is no DR secondary',
    'failover > put-back': 'the cluster with the stranded writes is down',
    'failover > doctor': 'there is no DR secondary',
    'doctor > follow': 'no former primary is down',
    'failover > correct-address': 'there is no DR secondary',
    'correct-address > follow': 'no former primary is down',
    'failover > export': 'the former primary is down',
    'export > follow': 'no former primary is down',
    'failover > arm': 'there is no DR secondary',
    'arm > follow': 'no former primary is down',
    'failover > witness-outage': 'there is no DR secondary',
    'witness-outage > follow': 'no former primary is down',
    'failover > lose-site': 'there is no DR secondary',
    'lose-site > follow': 'no former primary is down',
    'follow > follow': 'no former primary is down',
    'put-back > put-back': 'no writes are stranded',
  });
});

for (const shape of ['raft', 'single', 'single-upgrade'].map(shapeNamed)) {
  test(`runs that prefer uncovered pairs reach every possible pair on ${shape.name}`, () => {
    const covered = new Set<string>();
    for (const moves of cover(shape, 1, 30)) {
      assert.equal(mistakeIn(shape, moves), false);
      for (const pair of pairsIn(moves.map(({ step }) => step.name))) covered.add(pair);
    }
    assert.equal(covered.size, STEPS.length ** 2 - impossiblePairs(shape).size);
  });
}

test('shrinking keeps the steps that fail, and those that they need', async () => {
  const moves = parseMoves('kill,snapshot:4,failover,rotate:9,follow,join,restore-snapshot:2,reindex');
  const shortest = await shrink(RAFT, moves, async (fewer) =>
    /rotate.*restore-snapshot/.test(formatMoves(fewer)),
  );
  assert.equal(formatMoves(shortest), 'snapshot:4,rotate:9,restore-snapshot:2');
});

test('new steps continue from the situation that the given ones leave', () => {
  const start = parseMoves('snapshot:4,failover:9');
  for (let seed = 1; seed <= 5; seed++) {
    const moves = choose(RAFT, seed, 12, [], start);
    assert.deepEqual([moves.slice(0, 2), moves.length > 2, mistakeIn(RAFT, moves)], [start, true, false]);
  }
});
