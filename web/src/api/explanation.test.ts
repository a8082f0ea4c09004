import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { explain } from './explanation.ts';
import { ServerError } from './server-error.ts';

const of = (status: number, ...errors: string[]) => explain(new ServerError(status, errors), true);

test('each kind of failure has its advice and its place in the manual', () => {
  const table: readonly (readonly [number, string, string, RegExp])[] = [
    [0, '', 'a-node-is-down', /another node/],
    [503, 'Vault is sealed', 'a-server-is-sealed', /Unseal/],
    [400, 'path disabled in replication DR secondary mode', 'the-primary-is-down', /Use the primary/],
    [503, 'this cluster is fenced: another cluster was promoted', 'the-old-primary-is-back', /rejoin/],
    [
      503,
      'local node not active but active cluster node not found',
      'a-cluster-has-lost-its-quorum',
      /start/,
    ],
    [403, 'permission denied', 'permission-is-denied', /policy/],
    [403, '2 errors occurred:\n\t* permission denied\n\t* invalid token', 'permission-is-denied', /Log in/],
    [500, 'ENOSPC: the storage is read-only until the disk is writable again', 'a-disk-is-full', /Free/],
    [500, 'internal error: no audit device logged the request', 'requests-fail', /audit log/],
    [500, 'internal error: the stored data is damaged.', 'data-corruption', /repairs/],
    [503, 'the write lease of this primary has lapsed', 'requests-fail', /took over/],
    [429, 'request path "a": lease count quota exceeded', 'quotas', /Revoke/],
    [429, 'request path "a": rate limit quota exceeded', 'quotas', /Wait/],
    [413, 'http: request body too large', 'limits', /size/],
    [400, 'ttl must be a duration', 'errors', /Correct/],
  ];
  for (const [status, words, place, advice] of table) {
    const { topic, text } = of(status, words);
    assert.deepEqual(Object.values(topic), [place], words);
    assert.match(text, advice);
    if ('page' in topic) assert.ok(existsSync(new URL(`../../../docs/${topic.page}.md`, import.meta.url)));
  }
});

test('a write with an unknown outcome is never called refused', () => {
  for (const { text, isInDoubt } of [
    of(0),
    of(502),
    of(524),
    of(500, 'internal error: no audit device logged the request'),
    of(500, 'internal error'),
    of(504, 'the write lease of this primary lapsed'),
  ]) {
    assert.match(text, /may have been applied/);
    assert.ok(isInDoubt);
  }
  assert.ok(!of(400).isInDoubt && !of(503).isInDoubt);
});

test('a quoted error of another server is not taken for the state of this one', () => {
  for (const status of [400, 500, 503])
    assert.doesNotMatch(of(status, 'failed to join raft cluster: Vault is sealed').text, /sealed/);
});

test("a page's own advice replaces the general one, and keeps the server's text", () => {
  const error = new ServerError(400, ['check-and-set']).withAdvice('Edit the new version.');
  assert.deepEqual([explain(error, true).text, error.errors], ['Edit the new version.', ['check-and-set']]);
});
