import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ABSENT, type Holding, Model, VALID } from './model.ts';

const SECRET: Holding = { kind: 'secret', mount: 'secret', name: 'one' };
const TOKEN: Holding = { kind: 'token', name: 'token', token: 'hvs.x' };

test('an acknowledged write must be there', () => {
  const model = new Model();
  model.wroteMeanwhile(new Map([[SECRET, 'acknowledged']]), false);
  assert.throws(() => model.saw(SECRET, ABSENT, 'a-0'), /a-0: secret one is absent, not one/);
});

test('the first read decides a write without a response', () => {
  const model = new Model();
  model.wroteMeanwhile(new Map([[SECRET, 'unknown']]), false);
  model.saw(SECRET, ABSENT, 'a-0');
  assert.throws(() => model.saw(SECRET, 'one', 'a-1'), /is one, not absent/);
});

test('a failover undoes later writes and revocations, and a put-back must repeat them even if it reports an incomplete set', () => {
  const model = new Model();
  const states = () => [model.statesOf(SECRET), model.statesOf(TOKEN)];
  model.wrote(TOKEN, VALID);
  const checkpoint = model.checkpoint();
  model.wrote(SECRET, 'later');
  model.wrote(TOKEN, ABSENT);
  model.rollBack(checkpoint);
  assert.deepEqual(states(), [[ABSENT], [VALID]]);
  model.putBack(false);
  assert.deepEqual(states(), [['later'], [ABSENT]]);
});

test('a rejoin ends what the failover has revived, and returns no lost write', () => {
  const model = new Model();
  model.wrote(TOKEN, VALID);
  const checkpoint = model.checkpoint();
  model.wrote(SECRET, 'later');
  model.wrote(TOKEN, ABSENT);
  model.failOver(checkpoint);
  assert.deepEqual(model.statesOf(TOKEN), [VALID]);
  assert.deepEqual(model.rejoin(), [TOKEN]);
  assert.deepEqual([model.statesOf(SECRET), model.statesOf(TOKEN)], [[ABSENT], [ABSENT]]);
});

test('a restore keeps a later revocation, and a put-back of everything need not repeat a change', () => {
  const model = new Model();
  model.wrote(TOKEN, VALID);
  model.wrote(SECRET, 'earlier');
  const checkpoint = model.checkpoint();
  model.wrote(SECRET, 'later');
  model.wrote(TOKEN, ABSENT);
  model.restore(checkpoint);
  assert.deepEqual([model.statesOf(SECRET), model.statesOf(TOKEN)], [['earlier'], [ABSENT]]);
  model.putBack(true);
  assert.deepEqual([model.statesOf(SECRET), model.statesOf(TOKEN)], [['earlier', 'later'], [ABSENT]]);
});

test('a snapshot may have a write of its own step, and none of the next', () => {
  const model = new Model();
  const later = { ...SECRET, name: 'two' };
  const checkpoint = model.checkpoint();
  for (const secret of [SECRET, later]) model.wroteMeanwhile(new Map([[secret, 'acknowledged']]), false);
  model.rollBack(checkpoint);
  assert.deepEqual([model.statesOf(SECRET), model.statesOf(later)], [['one', ABSENT], [ABSENT]]);
});
