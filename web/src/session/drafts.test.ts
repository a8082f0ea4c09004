import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { forgetDraft, keptDraft, keptStore, noteDraft, returned, returnedStore } from './drafts.ts';
import { identityOf } from './login.ts';
import { beginSession, forgetSession, type Session } from './session.ts';

const PLACE = '/ui/secrets/kv/secret/create';
const SECRET = Symbol('secret');
const PATH = Symbol('path');

function session(identity: string): Session {
  return {
    token: `token of ${identity}`,
    displayName: identity,
    identity,
    namespace: '',
    policies: [],
    expires: undefined,
    renewable: false,
  };
}

/** Ann has typed a path, and a value beside it that is as it was. */
function typing(): void {
  beginSession(session('ann'), false);
  noteDraft(PATH, { place: PLACE, name: 'path', value: 'app/db', changed: true });
  noteDraft(SECRET, { place: PLACE, name: 'secret', value: { base: 3 }, changed: false });
}

/** As components do when their page is taken away. */
function pageIsGone(): void {
  forgetDraft(PATH);
  forgetDraft(SECRET);
}

beforeEach(() => {
  pageIsGone();
  forgetSession('logout');
});

test('what was typed when the session expired is there after the same person has logged in', () => {
  typing();
  forgetSession('expired');
  pageIsGone();
  // Other calls learn of it a moment later.
  forgetSession('expired');
  assert.equal(keptStore.get()?.displayName, 'ann');
  beginSession(session('ann'), false);
  assert.equal(keptDraft(PLACE, 'path')?.value, 'app/db');
  assert.deepEqual(keptDraft(PLACE, 'secret')?.value, { base: 3 }, 'with what belongs to it');
  assert.equal(keptDraft('/ui/policies/create', 'path'), undefined, 'on its own page only');
  returned(PLACE, 'secret');
  assert.equal(returnedStore.get(), undefined, 'that was nothing new');
  returned(PLACE, 'path');
  assert.equal(returnedStore.get(), PLACE);
  assert.equal(keptStore.get(), undefined, 'it is kept once');
});

test('somebody else finds nothing, nor does the same person afterwards', () => {
  typing();
  forgetSession('expired');
  pageIsGone();
  beginSession(session('bob'), false);
  assert.equal(keptStore.get(), undefined);
  beginSession(session('ann'), false);
  assert.equal(keptDraft(PLACE, 'path'), undefined);
});

for (const ended of ['logout', 'sealed', 'role'] as const) {
  test(`nothing is kept when the session ends by ${ended}, also when it had expired before`, () => {
    typing();
    forgetSession(ended);
    assert.equal(keptStore.get(), undefined);
    typing();
    forgetSession('expired');
    assert.notEqual(keptStore.get(), undefined);
    forgetSession(ended);
    assert.equal(keptStore.get(), undefined);
  });
}

test('a page on which nothing was changed leaves nothing', () => {
  beginSession(session('ann'), false);
  noteDraft(SECRET, { place: PLACE, name: 'secret', value: { base: 3 }, changed: false });
  forgetSession('expired');
  assert.equal(keptStore.get(), undefined);
});

test('a person is known by the entity, or by the login; a nameless token only by itself', () => {
  const ann = { entity_id: 'e1', path: 'auth/userpass/login/ann', display_name: 'userpass-ann' };
  assert.equal(identityOf(ann, 'a'), identityOf(ann, 'b'));
  assert.notEqual(identityOf(ann, 'a'), identityOf({ ...ann, entity_id: 'e2' }, 'a'));
  const without = { ...ann, entity_id: '' };
  assert.equal(identityOf(without, 'a'), identityOf(without, 'b'));
  assert.notEqual(identityOf(without, 'a'), identityOf({ ...without, path: 'auth/other/login/ann' }, 'a'));
  const nameless = { entity_id: '', path: 'auth/token/create', display_name: 'token' };
  assert.notEqual(identityOf(nameless, 'a'), identityOf(nameless, 'b'));
  // Anybody may give a token the name of another.
  const named = { ...nameless, display_name: 'token-ci' };
  assert.notEqual(identityOf(named, 'a'), identityOf(named, 'b'));
});
