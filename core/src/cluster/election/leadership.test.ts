import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError } from '../../base/assert.ts';
import { LEASE_MS } from '../../base/limits.ts';
import { NotActive } from '../../base/refusal.ts';
import { testEnv } from '../../base/testing/env.ts';
import { MemoryLeases } from '../testing/memory-leases.ts';
import { Leadership } from './leadership.ts';

async function leader() {
  const env = testEnv();
  const leases = new MemoryLeases(env.clock);
  const acquire = (id: string) =>
    leases.of(id).acquire({ id, hostname: id, apiAddress: '', clusterAddress: '', version: '' });
  const lease = await acquire('a');
  assert.ok(lease);
  return { env, acquire, leadership: new Leadership(env, lease) };
}

test('an expired lease is renewed before the next answer if no other node took it', async () => {
  const { env, leadership } = await leader();
  assert.equal(leadership.confirm(), undefined);
  await env.clock.advance(LEASE_MS);
  assert.equal(leadership.isCertain(), false);
  await leadership.confirm();
  assert.deepEqual([leadership.isCertain(), leadership.status], [true, 'held']);
});

test('a lease that another node took ends the leadership', async () => {
  const { env, acquire, leadership } = await leader();
  await env.clock.advance(LEASE_MS);
  assert.ok(await acquire('b'));
  await assert.rejects(async () => leadership.confirm(), NotActive);
  assert.equal(leadership.status, 'lost');
  assert.equal(await leadership.ended, 'the leader lease was lost');
});

test('the first reason to end a leadership decides whether the node keeps the lease', async () => {
  const { leadership } = await leader();
  leadership.end('restarting', 'the storage failed');
  leadership.end('resigning', 'step-down');
  assert.deepEqual([leadership.status, await leadership.ended], ['restarting', 'the storage failed']);
});

test('a lease is released only after the leadership has ended, and is never confirmed again', async () => {
  const { acquire, leadership } = await leader();
  assert.throws(() => leadership.release(), AssertionError);
  leadership.end('resigning', 'step-down');
  assert.equal(leadership.confirm(), undefined, 'requests in flight may still finish');
  await leadership.release();
  await assert.rejects(async () => leadership.confirm(), NotActive);
  assert.ok(await acquire('b'));
});
