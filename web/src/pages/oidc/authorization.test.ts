import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isNavigable } from '@holdfast/api/redirect-uri';
import { authorizationRequest, returnUrl } from './authorization.ts';

test('only the parameters of the endpoint are passed on, and the path names the provider', () => {
  assert.deepEqual(authorizationRequest('p', '?name=other&client_id=c&nonce=&with=token&namespace=team/a'), {
    fields: { name: 'p', client_id: 'c' },
    namespace: 'team/a',
    prompt: undefined,
  });
});

test('prompt and max_age decide whether a login form must or must not show', () => {
  const cases = [
    ['prompt=consent&max_age=900', undefined, '900'],
    ['prompt=login', 'login', '60'],
    ['prompt=consent+login&max_age=900', 'login', '60'],
    ['prompt=login&max_age=5', 'login', '5'],
    ['max_age=0', 'login', '60'],
    ['prompt=none', 'none', undefined],
    ['prompt=none&max_age=0', 'none', '1'],
    ['prompt=none+consent', 'invalid', undefined],
  ] as const;
  for (const [search, ...wanted] of cases) {
    const { prompt, fields } = authorizationRequest('p', search);
    assert.deepEqual([prompt, fields['max_age']], wanted, search);
  }
});

test('the way back keeps the query of the redirect URI, and encodes the state', () => {
  const back = (query: Record<string, string>) =>
    returnUrl(authorizationRequest('p', `${new URLSearchParams(query)}`), { code: 'c' });
  assert.equal(back({ redirect_uri: 'https://a.test/cb' }), 'https://a.test/cb?code=c');
  assert.equal(
    back({ redirect_uri: 'https://a.test/cb?x=a%20b#top', state: 'a&code=b' }),
    'https://a.test/cb?x=a%20b&code=c&state=a%26code%3Db#top',
  );
});

test('a browser is sent to sites and native applications, and to nothing that runs in this origin', () => {
  for (const uri of ['https://a.test/cb', 'http://[::1]:9/', 'com.example.app:/done'])
    assert.ok(isNavigable(uri));
  for (const uri of [
    '/ui/',
    '//a.test',
    'JavaScript:1',
    ' javascript:1',
    'java\tscript:1',
    'data:text/html,1',
  ])
    assert.ok(!isNavigable(uri), uri);
});
