import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redactedUrl } from './outside.ts';

test('a URL is shown without its user and password, also a malformed one', () => {
  for (const login of ['me:tiger', 'tiger', 'me:ti@ger', 'me:ti/g#e?r', 'me:1/tiger'])
    assert.equal(redactedUrl(`https://${login}@a.test/keys`), 'https://***@a.test/keys');
  assert.equal(redactedUrl('me:tiger@a.test'), '***@a.test');
  for (const url of ['https://a.test:8443/keys', 'https://a.test/keys/me@b.test', ''])
    assert.equal(redactedUrl(url), url);
});
