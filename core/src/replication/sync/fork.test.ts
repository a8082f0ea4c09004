import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '../../storage/engine/memory.ts';
import { alone, follow, pairInSync, promote } from '../testing/pair.ts';
import type { SyncClient } from './client.ts';
import { findFork, hashAt } from './fork.ts';

test('the last hash of an epoch is known at any age, but no other hash outside the retained WAL', async () => {
  const { a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await promote(b);
  for (let i = 0; i < 5; i++) await b.write(`more/${i}`, 'x');
  const { ledger } = b;
  const begin = ledger.epochs().at(-1);
  assert.ok(begin);
  const end = begin.fromIndex - 1;
  const full = await Promise.all([end - 1, end, end + 1].map((index) => hashAt(ledger, index)));
  assert.equal(full[1], begin.fromHash);
  await ledger.truncateBefore(ledger.head().index - 1);
  assert.equal(await hashAt(ledger, end - 1), undefined);
  assert.equal(await hashAt(ledger, end), begin.fromHash);
  assert.equal(await hashAt(ledger, end + 1), undefined);
  const { index, hash } = ledger.head();
  assert.equal(await hashAt(ledger, index), hash);
  assert.ok((await hashAt(ledger, index - 2)) !== undefined, 'the oldest record names the one before it');
  assert.equal(await hashAt(ledger, index - 3), undefined);
  assert.equal(await hashAt(ledger, index + 1), undefined);
  assert.equal(await hashAt(ledger, 0), '0'.repeat(64));
  await b.halt();
  await b.boot();
  await b.ledger.beginRepair();
  assert.equal(
    await hashAt(b.ledger, end),
    undefined,
    'in a repair the epochs may be those of somebody else',
  );
});

for (const log of ['whole', 'cut off right at the fork'] as const) {
  test(`two logs that diverge within one epoch fork where their hashes differ; the log is ${log}`, () =>
    partedLogs(log));
}

async function partedLogs(log: 'whole' | 'cut off right at the fork'): Promise<void> {
  const disk = new MemoryDisk();
  const { world, a, b } = await pairInSync({ a: { disk }, keys: 0 });
  const snapshot = disk.clone();
  const fork = a.ledger.head().index;
  for (let i = 0; i < 12; i++) await a.write(`acknowledged/${i}`, 'x');
  await world.until('b has it', () => b.inSync(a));
  await a.crash();
  await b.crash();
  const back = await world.again('a', snapshot, a.rootKey);
  for (let i = 0; i < 7; i++) await back.write(`beside/${i}`, 'y');
  const again = await world.again('b', b.disk, a.rootKey);
  await world.until('it is fenced', () => back.replication.fenced());
  await promote(again);
  if (log !== 'whole') await back.ledger.truncateBefore(fork + 1);
  await back.command((replication) => replication.demote());
  await follow(again, back, 'back');
  const [set, ...more] = await back.replication.strandedSets();
  assert.deepEqual(more, []);
  assert.ok(set);
  assert.deepEqual(
    { from: set.from, to: set.to, records: set.records, complete: set.complete },
    { from: fork + 1, to: fork + 7, records: 7, complete: true },
  );
  assert.equal(await back.read('acknowledged/0'), 'x');
  assert.equal(await back.read('beside/0'), undefined);
}

test("a fork before the peer's oldest known entry is not guessed", async () => {
  const { a } = await alone();
  for (let i = 0; i < 12; i++) await a.write(`k/${i}`, 'x');
  const limit = a.ledger.head().index;
  // The peer diverges somewhere before the last four WAL entries, which are all that it retains.
  const request = async ({ index }: { readonly index: number }) => {
    if (index === 0) return { kind: 'hash-answer', id: 1, hash: '0'.repeat(64) };
    return { kind: 'hash-answer', id: 1, hash: index > limit - 4 ? 'f'.repeat(64) : undefined };
  };
  const questions = { request } as unknown as SyncClient;
  assert.equal(await findFork(a.ledger, questions, limit), undefined);
});

test('a WAL entry that the peer has trimmed is not mistaken for one that it never had', async () => {
  const { a } = await alone();
  for (let i = 0; i < 12; i++) await a.write(`k/${i}`, 'x');
  const limit = a.ledger.head().index;
  // After truncation the last hash of each epoch stays known: here that of the WAL entry before the last one.
  const request = async ({ index }: { readonly index: number }) => {
    const hash = index < limit ? await hashAt(a.ledger, index) : undefined;
    return { kind: 'hash-answer', id: 1, hash };
  };
  assert.equal(await findFork(a.ledger, { request } as unknown as SyncClient, limit), undefined);
});
