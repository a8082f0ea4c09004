import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import {
  forgetDraft,
  markRestored,
  noteDraft,
  restoredPageStore,
  savedDraft,
  savedDraftsStore,
} from './drafts.ts';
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
  noteDraft(PATH, { path: PLACE, name: 'path', value: 'app/db', changed: true });
  noteDraft(SECRET, { path: PLACE, name: 'secret', value: { base: 3 }, changed: false });
}

/** Forgets the drafts, as components do when their page is removed. */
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
  assert.equal(savedDraftsStore.get()?.displayName, 'ann');
  beginSession(session('ann'), false);
  assert.equal(savedDraft(PLACE, 'path')?.value, 'app/db');
  assert.deepEqual(savedDraft(PLACE, 'secret')?.value, { base: 3 }, 'with what belongs to it');
  assert.equal(savedDraft('/ui/policies/create', 'path'), undefined, 'on its own page only');
  markRestored(PLACE, 'secret');
  assert.equal(restoredPageStore.get(), undefined, 'that was nothing new');
  markRestored(PLACE, 'path');
  assert.equal(restoredPageStore.get(), PLACE);
  assert.equal(savedDraftsStore.get(), undefined, 'it is kept once');
});

test('somebody else finds nothing, nor does the same person afterwards', () => {
  typing();
  forgetSession('expired');
  pageIsGone();
  beginSession(session('bob'), false);
  assert.equal(savedDraftsStore.get(), undefined);
  beginSession(session('ann'), false);
  assert.equal(savedDraft(PLACE, 'path'), undefined);
});

for (const ended of ['logout', 'sealed', 'role'] as const) {
  test(`nothing is kept when the session ends by ${ended}, also when it had expired before`, () => {
    typing();
    forgetSession(ended);
    assert.equal(savedDraftsStore.get(), undefined);
    typing();
    forgetSession('expired');
    assert.notEqual(savedDraftsStore.get(), undefined);
    forgetSession(ended);
    assert.equal(savedDraftsStore.get(), undefined);
  });
}

test('a page on which nothing was changed leaves nothing', () => {
  beginSession(session('ann'), false);
  noteDraft(SECRET, { path: PLACE, name: 'secret', value: { base: 3 }, changed: false });
  forgetSession('expired');
  assert.equal(savedDraftsStore.get(), undefined);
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
