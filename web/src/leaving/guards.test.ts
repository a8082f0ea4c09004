import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { confirmBeforeLeaving, guard, isGuarded, leavingStore, UNSAVED, whileSending } from './guards.ts';

const ONCE = { title: 'Leave without the token?', text: 'It is not shown again.' };

afterEach(() => leavingStore.set(undefined));

test('without unsaved changes, navigation proceeds at once', () => {
  let gone = 0;
  confirmBeforeLeaving(() => (gone += 1));
  assert.equal(gone, 1);
  assert.equal(leavingStore.get(), undefined);
});

test('navigation waits while something would be lost, and the prompt names it', () => {
  const release = guard(ONCE);
  const also = guard(UNSAVED);
  let gone = 0;
  confirmBeforeLeaving(() => (gone += 1));
  assert.equal(gone, 0);
  assert.equal(leavingStore.get()?.title, ONCE.title);
  leavingStore.get()?.go();
  assert.equal(gone, 1);
  release();
  assert.equal(leavingStore.get()?.title, ONCE.title, 'something is still to lose');
  also();
  assert.equal(leavingStore.get(), undefined, 'the question goes with the last of it');
  assert.equal(isGuarded(), false);
});

test('navigation during a submission is not guarded, and the guard returns if that fails', async () => {
  const release = guard(UNSAVED);
  let gone = 0;
  await whileSending(async () => confirmBeforeLeaving(() => (gone += 1)));
  assert.equal(gone, 1);
  await assert.rejects(
    whileSending(async () => {
      throw new Error('refused');
    }),
    /refused/,
  );
  assert.equal(isGuarded(), true);
  release();
});
