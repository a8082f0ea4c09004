import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clearSecrets, copiedStore, holdsOnlyCopy, isCopied, noteCopied } from './secrets.ts';

test('a secret is copied alone or within a command; logging out forgets that', () => {
  assert.equal(isCopied(copiedStore.get(), 'hvs.one'), false);
  noteCopied('holdfast write x token="hvs.one"');
  assert.equal(isCopied(copiedStore.get(), 'hvs.one'), true);
  assert.equal(isCopied(copiedStore.get(), 'hvs.two'), false);
  clearSecrets();
  assert.equal(isCopied(copiedStore.get(), 'hvs.one'), false);
});

test('only the last copies are remembered', () => {
  for (let at = 0; at < 30; at += 1) noteCopied(`secret ${at}.`);
  assert.ok(copiedStore.get().size <= 10);
  assert.equal(isCopied(copiedStore.get(), 'secret 29.'), true);
  clearSecrets();
});

test('closing the browser loses the parts of an operation token that exist nowhere else', () => {
  const none = new Set<string>();
  assert.equal(holdsOnlyCopy({}, none), false);
  assert.equal(holdsOnlyCopy({ otp: 'pad' }, none), false, 'nothing was begun with it');
  const begun = { otp: 'pad', 'otp-nonce': 'n' };
  assert.equal(holdsOnlyCopy(begun, none), true);
  assert.equal(holdsOnlyCopy(begun, new Set(['pad'])), false);
  const made = { ...begun, 'encoded-token': 'abc' };
  assert.equal(holdsOnlyCopy(made, new Set(['pad'])), true);
  assert.equal(holdsOnlyCopy(made, new Set(['holdfast … -otp="pad" -decode="abc"'])), false);
  const decoded = { ...made, 'operation-token': 'hvs.op' };
  assert.equal(holdsOnlyCopy(decoded, new Set(['pad', 'abc'])), true);
  assert.equal(holdsOnlyCopy(decoded, new Set(['hvs.op'])), false);
  const encrypted = { 'otp-nonce': 'n', 'pgp-fingerprint': 'F', 'encoded-token': 'abc' };
  assert.equal(holdsOnlyCopy(encrypted, none), true);
  assert.equal(holdsOnlyCopy({ ...encrypted, 'operation-token': 'hvs.op' }, new Set(['abc'])), false);
});
