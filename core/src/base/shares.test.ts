import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CALLS_MAX } from './limits.ts';
import { type Owner, ownerOf, type Release, Shares } from './shares.ts';

const inside = (path: string, ...below: string[]) => ownerOf({ id: '', path }, ...below);

function fill(shares: Shares, owner: Owner): Release[] {
  const taken: Release[] = [];
  for (let release = shares.take(owner); release; release = shares.take(owner)) taken.push(release);
  return taken;
}

test('a tenant gets half of what the others leave, however many mounts and namespaces it has', () => {
  const shares = new Shares(1000);
  const taken = Array.from({ length: 50 }, (_, n) =>
    fill(shares, inside(`a/${'x/'.repeat(n % 8)}`, `m${n}`)),
  ).flat();
  assert.deepEqual(
    [taken.length, shares.available(['b/']), shares.available(inside('a/new/', 'm'))],
    [500, 250, 0],
  );
  for (const release of taken) release();
  assert.deepEqual([shares.held(), shares.available(['a/']), shares.largest()], [0, 500, []]);
});

test('a mount at its limit leaves capacity in its namespace', () => {
  const shares = new Shares(1000);
  assert.deepEqual(
    [fill(shares, inside('a/', 'db')).length, shares.available(inside('a/', 'kv'))],
    [450, 45],
  );
});

test('a thousand clients of one role may wait at once, also in a nested namespace', () => {
  assert.ok(new Shares(CALLS_MAX).available(inside('admin/team/', 'mount', 'endpoint', 'path')) >= 1000);
});

test('one item may be larger than the share, and then the tenant gets no other', () => {
  const shares = new Shares(100);
  assert.ok(shares.take(['a/', 'one'], 70));
  assert.equal(shares.take(['a/', 'two'], 1), undefined);
});
