import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applicableQuota, QuotaIndex, type QuotaSubject } from './quota-index.ts';
import type { QuotaScope } from './quotas.ts';

function chosen(quotas: readonly QuotaScope[], path: string, more: Partial<QuotaSubject> = {}, role = '') {
  const found = applicableQuota(
    new QuotaIndex(quotas).covering({ namespaceId: undefined, path, ...more }),
    role,
  );
  return found && found.path + (found.role ?? '');
}

test('the most specific path applies', () => {
  const quotas = ['', 'kv/', 'kv/*', 'kv/data/*', 'kv/data/team/*', 'kv/data/team/a', 'db/'].map((path) => ({
    path,
  }));
  for (const [path, of] of [
    ['kv/data/team/a', 'kv/data/team/a'],
    ['kv/data/team/a/b', 'kv/data/team/*'],
    ['kv/data/team/A', 'kv/data/team/*'],
    ['kv/data', 'kv/data/*'],
    ['kv/config', 'kv/*'],
    ['db', 'db/'],
    ['dbs/a', ''],
  ] as const)
    assert.equal(chosen(quotas, path), of, path);
});

test('a role comes before a path, and names may be in any case, but not their mount', () => {
  const quotas = [{ path: 'auth/a/', role: 'Web' }, { path: 'auth/a/login/ann' }];
  assert.equal(chosen(quotas, 'auth/a/login/ann', {}, 'wEB'), 'auth/a/Web');
  assert.equal(chosen(quotas, 'auth/a/login/ANN', { caselessIn: 'auth/a/' }, 'db'), 'auth/a/login/ann');
  assert.equal(chosen(quotas, 'auth/A/login/ann', { caselessIn: 'auth/A/' }, 'web'), undefined);
});

test('a namespace gets its own quota, or else the nearest inheritable one', () => {
  const of = (path: string, inheritable: boolean) => ({ path, namespace: { id: path, path }, inheritable });
  const quotas = [{ path: '' }, of('a/', true), of('a/b/', false), of('c/', false)];
  const inside = (path: string) => chosen(quotas, `${path}kv/x`, { namespaceId: path });
  assert.deepEqual(['a/', 'a/b/', 'a/b/c/', 'c/', 'c/d/', 'ab/'].map(inside), [
    'a/',
    'a/b/',
    'a/',
    'c/',
    '',
    '',
  ]);
});
