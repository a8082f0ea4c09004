/** A read runs while its request line is being written. Its response and its effects still wait for that line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { untilIdle } from '../base/testing/env.ts';
import { testDevice } from '../model/audit/testing/device.ts';
import type { Json } from '../model/logical/request.ts';
import { stage } from '../testing/stage.ts';

/** A server with one secret, and an audit device that holds each line until the test ends its write. */
async function audited() {
  const lines: (PromiseWithResolvers<void> & { readonly line: Json })[] = [];
  const write = (line: string) => {
    const held = { ...Promise.withResolvers<void>(), line: JSON.parse(line) };
    if (!held.line.request.path.startsWith('kv/')) return Promise.resolve();
    lines.push(held);
    return held.promise;
  };
  const world = await stage({
    openAuditDevice: async () => testDevice(write),
  });
  await world.call('update', 'sys/mounts/kv', { type: 'kv' });
  await world.call('update', 'kv/a', { password: 'hunter2' });
  await world.call('update', 'sys/audit/file', { type: 'file' });
  return { ...world, lines, head: () => world.vault.core.barrier.ledger.head().index };
}

async function isWaiting(answer: Promise<unknown>): Promise<boolean> {
  for (let i = 0; i < 20; i++) await untilIdle();
  return (await Promise.race([answer, 'waiting'])) === 'waiting';
}

for (const last of [0, 1]) {
  for (const taken of [true, false]) {
    test(`a read submits both lines together, and waits until line ${last + 1} is ${taken ? 'taken' : 'lost'}`, async () => {
      const { call, lines } = await audited();
      const answer = call('read', 'kv/a');
      assert.ok(await isWaiting(answer));
      assert.deepEqual(
        lines.map(({ line }) => line['type']),
        ['request', 'response'],
      );
      assert.deepEqual(lines[0]?.line['request'], lines[1]?.line['request']);
      lines[1 - last]?.resolve();
      assert.ok(await isWaiting(answer));
      if (taken) lines[last]?.resolve();
      else lines[last]?.reject(new Error('full'));
      const { status, json } = await answer;
      assert.deepEqual([status, json['data']], taken ? [200, { password: 'hunter2' }] : [500, undefined]);
    });
  }
}

test('without its request line a read does not reveal that a secret is missing', async () => {
  const { call, lines } = await audited();
  const answer = call('read', 'kv/missing');
  assert.ok(await isWaiting(answer));
  lines[0]?.reject(new Error('full'));
  assert.equal((await answer).status, 500);
  assert.equal(lines.length, 1);
});

test('without its request line a wrapped read stores no token', async () => {
  const { call, lines, head } = await audited();
  const before = head();
  const answer = call('read', 'kv/a', {}, 60_000);
  assert.ok(await isWaiting(answer));
  lines[0]?.reject(new Error('full'));
  assert.equal((await answer).status, 500);
  assert.deepEqual([head(), lines.length], [before, 1]);
});

test('a primary whose ledger is closed answers nothing from its cache', async () => {
  const { call, vault } = await stage();
  assert.equal((await call('read', 'auth/token/lookup-self')).status, 200);
  await vault.core.barrier.ledger.close();
  assert.equal((await call('read', 'auth/token/lookup-self')).status, 500);
});

test('the lines of a token follow each change of its entry', async () => {
  const { call, callAs, lines } = await audited();
  const { json } = await call('update', 'auth/token/create', { num_uses: 3 });
  const token = String((json['auth'] as Json)['client_token']);
  for (let i = 0; i < 2; i++) {
    const answer = callAs(token, 'read', 'kv/a');
    while (await isWaiting(answer)) lines.at(-1)?.resolve();
  }
  assert.deepEqual(
    lines.map(({ line }) => (line['auth'] as Json)['remaining_uses']),
    [3, 3, 2, 2],
  );
});
