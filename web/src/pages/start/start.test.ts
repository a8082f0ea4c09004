import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jwtLogin } from '@holdfast/api/endpoints/jwt';
import { kubernetesLogin } from '@holdfast/api/endpoints/kubernetes';
import { userpassLogin } from '@holdfast/api/endpoints/userpass';
import { missingCredential, sentCredentials } from './credentials.ts';
import { chosenMethod, loginMethods } from './methods.ts';
import { checkShares } from './shares.ts';

test('what the server lists comes first, then the token, then every type at a path of the visitor', () => {
  const listing = {
    auth: { 'userpass/': { type: 'userpass' }, 'ops/': { type: 'userpass' }, 'x/': { type: 'unknown' } },
  };
  const methods = loginMethods(listing);
  assert.deepEqual(
    methods.slice(0, 5).map(({ label, mount }) => [label, mount]),
    [
      ['Username', 'auth/userpass/'],
      ['Username (ops)', 'auth/ops/'],
      ['Token', undefined],
      ['Username, at another path', undefined],
      ['OIDC', undefined],
    ],
  );
  assert.equal(new Set(methods.map(({ key }) => key)).size, methods.length);
  for (const none of [undefined, {}, { auth: null }, { auth: { 'odd/': 7 } }]) {
    assert.deepEqual(
      loginMethods(none)
        .slice(0, 2)
        .map(({ label }) => label),
      ['Token', 'Username'],
    );
  }
});

test('a first login begins with a listed method, or else with the token', () => {
  assert.equal(chosenMethod(loginMethods({ auth: { 'sso/': { type: 'oidc' } } }), null).key, 'sso/');
  assert.equal(chosenMethod(loginMethods({ auth: {} }), null).key, 'token');
});

test('a login begins with the method of the last one, wherever this server has it now', () => {
  const listed = loginMethods({ auth: { 'ops/': { type: 'userpass' } } });
  for (const [type, mount, key] of [
    ['token', '', 'token'],
    ['userpass', 'auth/ops/', 'ops/'],
    ['userpass', 'auth/people/', 'other userpass'],
    ['jwt', 'auth/jwt/', 'jwt'],
    ['gone', 'auth/gone/', 'token'],
  ] as const) {
    assert.equal(chosenMethod(listed, null, { type, mount }).key, key);
  }
  assert.equal(chosenMethod(listed, 'jwt', { type: 'token', mount: '' }).key, 'jwt', 'a choice counts more');
});

test('a type that was chosen before the listing came leads to one of it', () => {
  assert.equal(chosenMethod(loginMethods(undefined), 'userpass').mount, undefined);
  const after = loginMethods({ auth: { 'ops/': { type: 'userpass' }, 'x/': { type: 'userpass' } } });
  assert.deepEqual(
    ['userpass', 'x/', 'other userpass', 'jwt', null, 'token', 'gone/'].map(
      (key) => chosenMethod(after, key).key,
    ),
    ['ops/', 'x/', 'other userpass', 'jwt', 'ops/', 'token', 'token'],
  );
});

test('a login sends passwords as typed, all else without blanks around it, and says what is missing', () => {
  const typed = { username: ' ann ', password: ' a b ' };
  assert.deepEqual(sentCredentials(userpassLogin, typed), { username: 'ann', password: ' a b ' });
  assert.equal(missingCredential(userpassLogin, typed), undefined);
  assert.equal(missingCredential(userpassLogin, {}), 'Enter username and password.');
  assert.equal(missingCredential(jwtLogin, { jwt: 'a.b.c' }), undefined, 'the mount may have a default role');
  assert.equal(missingCredential(kubernetesLogin, {}), 'Enter the role and the token.');
});

test('shares and threshold must fit each other', () => {
  const good = [
    ['5', '3'],
    ['1', '1'],
    ['255', '255'],
    ['2', '2'],
  ];
  for (const [n = '', t = ''] of good) {
    assert.deepEqual(checkShares(n, t), { shares: undefined, threshold: undefined }, `${n}/${t}`);
  }
  const bad = [
    ['0', '0'],
    ['256', '3'],
    ['3', '4'],
    ['5', '1'],
    ['', '3'],
    ['5', ''],
    ['5.5', '3'],
    ['-1', '1'],
  ];
  for (const [n = '', t = ''] of bad) {
    const errors = checkShares(n, t);
    assert.ok(errors.shares !== undefined || errors.threshold !== undefined, `${n}/${t}`);
  }
});
