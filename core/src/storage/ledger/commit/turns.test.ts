import assert from 'node:assert/strict';
import { it } from 'node:test';
import { testEnv } from '../../../base/testing/env.ts';
import type { Ledger } from '../ledger.ts';
import { open, write } from '../testing/world.ts';

const HASHES_PER_MS = 50;
const HASHES_IN_A_TURN_MAX = 8 * HASHES_PER_MS;
const ALL_BYTES = 64 * 1024 * 1024;

/** A ledger whose clock advances with each hash. It tracks the most hashes computed between two yields. */
async function counted() {
  const env = testEnv();
  let hashes = 0;
  let atTurn = 0;
  let most = 0;
  const crypto: typeof env.crypto = {
    ...env.crypto,
    sha256(message) {
      hashes += 1;
      most = Math.max(most, hashes - atTurn);
      return env.crypto.sha256(message);
    },
  };
  const sleep = async () => {
    atTurn = hashes;
  };
  env.clock.monotonic = () => hashes / HASHES_PER_MS;
  const { ledger } = await open(undefined, undefined, { ...env, crypto, timers: { sleep } });
  return {
    ledger,
    assertShortTurns() {
      assert.ok(hashes > 10 * HASHES_IN_A_TURN_MAX, `${hashes} hashes in all`);
      assert.ok(most <= HASHES_IN_A_TURN_MAX, `${most} hashes in one turn`);
    },
  };
}

/** Two large WAL entries, and many small ones. */
async function writeMuch(ledger: Ledger): Promise<Ledger> {
  for (const part of ['a', 'b']) {
    await write(
      ledger,
      Object.fromEntries(Array.from({ length: 4000 }, (_, i) => [`shared/${part}${i}`, 'x'])),
    );
  }
  for (let i = 0; i < 500; i++) await write(ledger, { [`local/${i}`]: 'x' });
  return ledger;
}

const source = await writeMuch((await open()).ledger);
const records = await source.read(1, ALL_BYTES);

it('a secondary yields while it applies a backlog', async () => {
  const { ledger, assertShortTurns } = await counted();
  await ledger.apply(records);
  assertShortTurns();
  assert.deepEqual(ledger.head(), source.head());
});

it('a primary yields while it commits a large WAL entry', async () => {
  const { ledger, assertShortTurns } = await counted();
  await write(ledger, Object.fromEntries(Array.from({ length: 4000 }, (_, i) => [`shared/${i}`, 'x'])));
  assertShortTurns();
});

async function eachPage(take: (page: Awaited<ReturnType<Ledger['scan']>>) => Promise<void>): Promise<void> {
  let page = await source.scan('', ALL_BYTES);
  for (; page.length > 0; page = await source.scan(page.at(-1)?.key ?? '', ALL_BYTES)) await take(page);
}

const REPAIRS: Readonly<Record<string, (staged: Ledger) => Promise<void>>> = {
  records: (staged) => staged.patchFromWal(records),
  entries: (staged) => eachPage((page) => staged.patch(page)),
  async 'a first copy'(staged) {
    const filling = staged.bulkLoad();
    assert.ok(filling !== undefined);
    await eachPage((page) => filling.add(page));
    await filling.finish(() => undefined);
  },
};

for (const [name, repair] of Object.entries(REPAIRS)) {
  it(`a secondary yields while it is repaired with ${name}`, async () => {
    const { ledger, assertShortTurns } = await counted();
    const staged = await ledger.stage();
    await staged.beginRepair();
    await repair(staged);
    assertShortTurns();
    await staged.settle(source.head());
  });
}
