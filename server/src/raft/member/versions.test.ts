import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unsafePatchWarning, versionProblem } from './versions.ts';

/** Returns the version problem of node 0 of a cluster whose nodes last ran `versions`. */
function problem(etcdVersion: string, etcdMinor: number, ...versions: readonly string[]): string {
  const nodes = versions.map((version, at) => ({ id: String(at), etcdVersion: version }));
  return versionProblem({ id: '0', etcdVersion }, { etcdMinor, nodes }) ?? '';
}

test('patches that can lose writes get a warning that names a safe one', () => {
  assert.match(unsafePatchWarning('3.4.21') ?? '', /etcd 3.4.21 can lose .* 3.4.22 or a later 3.4/);
  assert.match(unsafePatchWarning('3.5.5') ?? '', /3.5.6 or a later 3.5/);
  for (const version of ['3.4.22', '3.5.6', '3.6.0']) assert.equal(unsafePatchWarning(version), undefined);
});

test('a jump from etcd 3.4 to 3.6 names the version in between', () => {
  assert.match(problem('3.6.18', 4, '3.4.23'), /HOLDFAST_ETCD to etcd 3.4 .* or to 3.5.26 or a later 3.5/);
  assert.equal(problem('3.5.16', 4, '3.4.23'), '');
});

test('etcd 3.6 waits until every node has run a patch of 3.5 that repairs the membership', () => {
  assert.match(
    problem('3.6.18', 5, '3.5.26', '3.5.16'),
    /node "1" last ran etcd 3.5.16. First restart every node/,
  );
  assert.match(problem('3.6.18', 5, '3.5.25', '3.5.26'), /node "0" last ran/);
  assert.equal(problem('3.6.18', 5, '3.5.26', '3.5.37'), '');
  assert.equal(problem('3.5.26', 5, '3.5.16', '3.5.16'), '');
  assert.equal(problem('3.6.18', 5, '3.6.18', '3.5.16'), '', 'a node that has moved can still restart');
});

test('etcd 3.7 waits until every node has run 3.6.11', () => {
  assert.match(problem('3.7.0', 6, '3.6.18', '3.6.10'), /last ran etcd 3.6.10.* 3.6.11 or a later 3.6/);
  assert.equal(problem('3.7.0', 6, '3.6.18', '3.6.11'), '');
});
